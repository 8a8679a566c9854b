/** Defines how the soak program of each language is built and run. Build output stays outside the tracked files. */
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { run } from '../../support/processes/run.ts';

export interface Program {
	readonly command: string;
	readonly args: readonly string[];
}

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const HERE = fileURLToPath(new URL('.', import.meta.url));
/** Ignored by git, and reused by later runs. */
const BUILT = `${ROOT}.prove/soak`;
const BUILD_WITHIN_MS = 1_800_000;

/** `go` uses the newest etcd client that Debian's Go compiler can build. `go-newest` uses one that needs a newer compiler. */
export const PROGRAMS: Readonly<Record<string, () => Promise<Program>>> = {
	go: () => buildGo('go', 'go.mod'),
	'go-newest': () => buildGo('go-newest', 'newest.mod'),
	python: async () => ({ command: '/usr/bin/python3', args: [`${HERE}python/soak.py`] }),
	node: async () => ({ command: process.execPath, args: [`${HERE}node/soak.ts`] }),
	java: async () => {
		await build('mvn', ['-q', '-B', `-Dbuilt=${BUILT}/java`, 'package'], 'java');
		return { command: 'java', args: ['-cp', `${BUILT}/java/classes:${BUILT}/java/lib/*`, 'Soak'] };
	},
	rust: async () => {
		await build('cargo', ['build', '--quiet', '--release', '--locked', '--target-dir', `${BUILT}/rust`], 'rust');
		return { command: `${BUILT}/rust/release/soak`, args: [] };
	},
};

/** The programs that session.ts controls. For Python and Node they use etcd client libraries, because gRPC alone neither logs in nor resumes. */
export const SESSION_PROGRAMS: typeof PROGRAMS = {
	...PROGRAMS,
	python: async () => ({ command: '/usr/bin/python3', args: [`${HERE}python/session.py`] }),
	node: async () => ({ command: process.execPath, args: [`${HERE}node/session.ts`, 'etcd3'] }),
	'quorate-client': async () => ({ command: process.execPath, args: [`${HERE}node/session.ts`, 'quorate-client'] }),
};

async function buildGo(name: string, moduleFile: string): Promise<Program> {
	await build('go', ['build', `-modfile=${moduleFile}`, '-o', `${BUILT}/${name}`, '.'], 'go');
	return { command: `${BUILT}/${name}`, args: [] };
}

async function build(command: string, args: readonly string[], folder: string): Promise<void> {
	const { code, stdout, stderr } = await run(command, args, { cwd: HERE + folder, withinMs: BUILD_WITHIN_MS });
	assert.equal(code, 0, `${command} ${args.join(' ')}: ${stdout}${stderr}`);
}
