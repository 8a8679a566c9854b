/**
 * Simulates three machines that run the commands of docs/how-to/backups.md as printed. Each machine is a directory,
 * and its addresses are free ports. Apart from paths and addresses, commands are changed only as the pages instruct, to use a bucket or an encryption
 * key.
 */
import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { BackupTargetSettings } from '../../../src/config/settings/backups.ts';
import { makeTempDirectory } from '../cleanup.ts';
import { asFlags } from '../manual/flag-commands.ts';
import { blockWith } from '../manual/shell-pages.ts';
import { quorateCommand } from '../members/member.ts';
import { freePorts } from '../network/free-ports.ts';
import { type RunResult, run } from '../processes/run.ts';
import { QUICK_GO } from '../processes/run-sequentially.ts';
import { ServerProcess } from '../processes/server-process.ts';
import { type BucketServer, CREDENTIALS, REGION } from './bucket-server.ts';

export interface SiteOptions {
	/** The S3 bucket to back up to, or null for a directory target. */
	readonly bucket: (BucketServer & { readonly folder: string }) | null;
	readonly isEncrypted: boolean;
	/** Flags for all members, without the leading dashes. */
	readonly settings: Readonly<Record<string, string>>;
}

export const MACHINES = [1, 2, 3] as const;
/** A fourth machine, which runs no member of the cluster. */
export const SPARE = 4;
export const BUCKET = 'my-backups';
export const DIRECTORY = '/mnt/backups/quorate';
export const KEY_FILE = '/etc/quorate/backup.key';
/** Backups can take minutes on a busy machine. */
export const WITHIN_MS = 600_000;
/** Longer timeouts for busy machines. They must be flags, because etcdctl 3.4 starts a command's timeout before it reads its environment. */
const ETCDCTL_WITH_LONG_TIMEOUTS = 'etcdctl() { command etcdctl --dial-timeout 60s --command-timeout 120s "$@"; }';

export class Page {
	readonly #text: string;

	constructor(name: string) {
		this.#text = readFileSync(new URL(`../../../docs/how-to/${name}`, import.meta.url), 'utf8');
	}

	block(needle: string): string {
		return blockWith(this.#text, needle);
	}

	/** Returns the first inline code span that contains `needle`. */
	inline(needle: string): string {
		const found = [...this.#text.matchAll(/`([^`\n]+)`/g)].map(([, text = '']) => text).find((text) => text.includes(needle));
		assert.ok(found !== undefined, `the page has no inline command that contains ${needle}`);
		return found;
	}
}

export const BACKUPS = new Page('backups.md');

export class BackupSite {
	readonly options: SiteOptions;
	readonly #root = makeTempDirectory('backup-site');
	readonly #ports: readonly number[];
	readonly #processes: ServerProcess[] = [];
	/** The NAME:PASSWORD that all clients use, or empty for none. */
	user = '';

	static async make(options: SiteOptions): Promise<BackupSite> {
		return new BackupSite(options, await freePorts(2 * SPARE));
	}

	private constructor(options: SiteOptions, ports: readonly number[]) {
		this.options = options;
		this.#ports = ports;
		const { command, args } = quorateCommand([], 'launcher');
		const quorate = join(this.#root, 'quorate');
		writeFileSync(quorate, `#!/bin/bash\nexec ${[command, ...args].map((arg) => `'${arg}'`).join(' ')} "$@"\n`);
		chmodSync(quorate, 0o755);
		mkdirSync(this.on(1, DIRECTORY));
		const credentials = BACKUPS.block('[default]')
			.replace('= ID', `= ${CREDENTIALS.accessKeyId}`)
			.replace('= KEY', `= ${CREDENTIALS.secretAccessKey}`);
		for (const machine of [...MACHINES, SPARE]) {
			mkdirSync(this.on(machine, '/etc/quorate/'), { recursive: true });
			writeFileSync(this.on(machine, '/etc/quorate/s3'), credentials);
		}
	}

	/** The settings of the backup target, without an encryption key. */
	get targetSettings(): BackupTargetSettings {
		const { bucket } = this.options;
		return {
			target: this.on(1, bucket === null ? DIRECTORY : `s3://${BUCKET}/quorate`),
			keyFile: '',
			s3Endpoint: bucket?.endpoint ?? '',
			s3Region: bucket === null ? '' : REGION,
			s3Auth: 'access-key',
			s3CredentialsFile: bucket?.credentialsFile ?? '',
			s3UrlStyle: 'path',
		};
	}

	/** Returns the working directory of the machine's commands. */
	home(machine: number): string {
		return join(this.#root, `machine${machine}`);
	}

	clientUrl(machine: number): string {
		return this.on(machine, `http://10.0.0.${machine}:2379`);
	}

	/** Adapts text that is printed for the first machine to the name, paths and addresses of `machine`. */
	on(machine: number, printed: string): string {
		const { bucket } = this.options;
		return printed
			.replace(/(--name |^name: )m1/m, `$1m${machine}`)
			.replaceAll(',http://127.0.0.1:2379', '')
			.replace(/(urls:? http:\/\/10\.0\.0\.)1/g, `$1${machine}`)
			.replace(/10\.0\.0\.(\d):23(79|80)/g, (_, host, port) => `127.0.0.1:${this.#ports[2 * (Number(host) - 1) + Number(port === '80')]}`)
			.replace(/\/(var\/lib|etc)\/quorate/g, `${this.home(machine)}$&`)
			.replaceAll(DIRECTORY, join(this.#root, 'backups'))
			.replaceAll(`s3://${BUCKET}/quorate`, `s3://${BUCKET}/${bucket?.folder}`)
			.replaceAll('https://s3.eu-central-1.amazonaws.com', bucket?.endpoint ?? '')
			.replaceAll('eu-central-1', REGION);
	}

	/** Adapts a command that is printed for an unencrypted directory target to this site's target, as the page instructs. */
	adapted(printed: string): string {
		const bucketFlags = asFlags(BACKUPS.block('backup-target: s3:')).replace('--backup-target ', '');
		const command = this.options.bucket === null ? printed : printed.replace(DIRECTORY, bucketFlags);
		return this.options.isEncrypted ? `${command} --backup-key-file ${KEY_FILE}` : command;
	}

	attempt(machine: number, printed: string): Promise<RunResult> {
		return run('bash', ['-e', '-o', 'pipefail', '-c', this.#script(machine, printed)], { env: this.#environment(machine), withinMs: WITHIN_MS });
	}

	/** Runs a command that must succeed, and returns its standard output. */
	async run(machine: number, printed: string): Promise<string> {
		const { code, stdout, stderr } = await this.attempt(machine, printed);
		assert.equal(code, 0, `${printed}\n${stdout.slice(-2_000)}\n${stderr}`);
		return stdout;
	}

	/** Starts a long-running command, and returns once it has printed a line that matches `ready`. */
	async start(machine: number, printed: string, ready: RegExp, env: Readonly<Record<string, string>> = {}): Promise<ServerProcess> {
		const started = new ServerProcess({
			name: `${printed.slice(0, 20)} on machine ${machine}`,
			command: 'bash',
			args: ['-c', this.#script(machine, `exec >&2 ${printed}`)],
			env: { ...this.#environment(machine), ...env },
			isReady: (line) => ready.test(line),
		});
		this.#processes.push(started);
		await started.start();
		return started;
	}

	/** Returns the last output of each process, for a failure message. */
	tails(): string {
		return this.#processes.map((each) => `== ${each.name} ==\n${each.tail(8)}`).join('\n');
	}

	async close(): Promise<void> {
		await Promise.all(this.#processes.filter((each) => each.isRunning).map((each) => each.kill()));
	}

	#script(machine: number, printed: string): string {
		return `${ETCDCTL_WITH_LONG_TIMEOUTS}\ncd ${this.home(machine)}\n${this.on(machine, printed)}`;
	}

	#environment(machine: number): Readonly<Record<string, string>> {
		const user = this.user === '' ? {} : { ETCDCTL_USER: this.user };
		return {
			...QUICK_GO,
			...user,
			ETCDCTL_API: '3',
			ETCDCTL_ENDPOINTS: this.clientUrl(machine),
			PATH: `${this.#root}${delimiter}${process.env['PATH']}`,
		};
	}
}
