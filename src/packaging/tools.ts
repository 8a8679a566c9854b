/** Runs the system tools that build the packages, with options that make their output reproducible. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

export interface RunOptions {
	readonly cwd?: string;
	readonly environment?: NodeJS.ProcessEnv;
	readonly input?: string;
}

const OUTPUT_BYTES_MAX = 2 ** 26;

/** Returns the program's standard output. On failure, throws an error that includes all its output. */
export function run(program: string, args: readonly string[], { cwd, environment = {}, input = '' }: RunOptions = {}): string {
	const done = spawnSync(program, args, {
		...(cwd === undefined ? {} : { cwd }),
		env: { ...process.env, ...environment },
		encoding: 'utf8',
		maxBuffer: OUTPUT_BYTES_MAX,
		...(input === '' ? { stdio: ['ignore', 'pipe', 'pipe'] } : { input }),
	});
	if (done.error !== undefined) {
		throw new Error(`failed to run ${program}: ${done.error.message}`);
	}
	if (done.status !== 0) {
		throw new Error(`${program} ${args.join(' ')}\n${done.stdout}${done.stderr}`);
	}
	return done.stdout;
}

export interface TarOptions {
	/** The directory whose contents are archived. */
	readonly directory: string;
	/** The path in `directory` to archive, which becomes the prefix of all names. The default is `.`. */
	readonly entry?: string;
	readonly file: string;
	/** The modification time of all entries, in Unix seconds. */
	readonly seconds: number;
	/** Owner and mode overrides, keyed by directory (./PATH). Directories that do not exist are skipped. */
	readonly owners?: Readonly<Record<string, { readonly id: number; readonly mode: string }>>;
}

/** Entries not listed in `owners` are owned by root and world-readable, regardless of their permissions on disk. */
export function makeTar({ directory, entry = '.', file, seconds, owners = {} }: TarOptions): void {
	const common = ['--format=gnu', '--sort=name', '--numeric-owner', `--mtime=@${seconds}`, '--directory', directory, '--file', file];
	const special = Object.entries(owners).filter(([path]) => existsSync(join(directory, path)));
	const except = special.map(([path]) => `--exclude=${path}`);
	run('tar', ['--create', ...common, '--owner=0', '--group=0', '--mode=u=rwX,go=rX', '--anchored', ...except, entry]);
	for (const [path, { id, mode }] of special) {
		run('tar', ['--append', ...common, `--owner=${id}`, `--group=${id}`, `--mode=${mode}`, path]);
	}
}

/** Replaces FILE with FILE.gz. */
export function compress(file: string, level = 6): string {
	run('gzip', ['--no-name', `-${level}`, file]);
	return `${file}.gz`;
}
