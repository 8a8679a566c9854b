import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { QUORATE_VERSION } from '../../../src/base/version.ts';

const MAIN = fileURLToPath(new URL('../../../src/cli/main.ts', import.meta.url));

function temporaryDirectory(t: TestContext): string {
	const directory = mkdtempSync(join(tmpdir(), 'quorate-cli-'));
	t.after(() => rmSync(directory, { recursive: true, force: true }));
	return directory;
}

function run(cwd: string, argv: readonly string[]): { code: number | null; out: string; errors: string } {
	const done = spawnSync(process.execPath, [MAIN, ...argv], { cwd, encoding: 'utf8', timeout: 30_000 });
	return { code: done.status, out: done.stdout, errors: done.stderr };
}

test('cli: version: two lines and exit code 0', (t) => {
	assert.deepEqual(run(temporaryDirectory(t), ['--version']), {
		code: 0,
		out: `quorate Version: ${QUORATE_VERSION}\netcd Version: 3.7.0\n`,
		errors: '',
	});
});

test('cli: help: prints the options on standard output with exit code 0', (t) => {
	const { code, out, errors } = run(temporaryDirectory(t), ['-h']);
	assert.deepEqual([code, errors], [0, '']);
	assert.match(out, /--data-dir/);
});

test('cli: help: mentions quorate ctl', (t) => {
	assert.match(run(temporaryDirectory(t), ['--help']).out, /^ +quorate ctl COMMAND/m);
});

const LAUNCHER = join(MAIN, '../launcher.ts');
/** A module hook that makes the import of a command's code wait forever, like any promise that nothing settles. */
const stranding = (file: string): string =>
	`data:text/javascript,${encodeURIComponent(`import { registerHooks } from 'node:module';
	const stranded = { format: 'module', source: 'await new Promise(() => {});', shortCircuit: true };
	registerHooks({ load: (url, context, next) => (url.endsWith('/src/${file}') ? stranded : next(url, context)) });`)}`;
const STRANDED: readonly (readonly [string, string, ...string[]])[] = [
	['cli/ctl.ts', LAUNCHER, 'ctl', 'version'],
	['admin/ctl/doctor/diagnose.ts', LAUNCHER, 'doctor'],
	['cli/pki.ts', MAIN, 'pki'],
	['cli/etcdutl/main.ts', MAIN, 'etcdutl', 'version'],
	['cli/proxy.ts', MAIN, 'grpc-proxy', 'start'],
	['daemon/early-threads.ts', MAIN, '--name=member'],
];
for (const [file, script, ...argv] of STRANDED) {
	test(`cli: quorate ${argv.join(' ')} does not exit with 0 if it runs out of work before it has finished`, (t) => {
		const { status, stderr } = spawnSync(process.execPath, ['--import', stranding(file), script, ...argv], {
			cwd: temporaryDirectory(t),
			encoding: 'utf8',
		});
		assert.deepEqual([status, stderr], [22, 'quorate: the command stopped before it had finished; this is a bug, so please report it\n']);
	});
}

test('cli: bad flag: one line and exit code 2', (t) => {
	assert.deepEqual(run(temporaryDirectory(t), ['--nope']), { code: 2, out: '', errors: 'quorate: unknown flag --nope: see quorate --help\n' });
});

test('cli: an etcdctl command without ctl gets a hint to use quorate ctl', (t) => {
	const { code, errors } = run(temporaryDirectory(t), ['tail', '/app/']);
	assert.deepEqual([code, errors], [2, "quorate: unknown command tail: see quorate --help; for etcdctl's commands, use quorate ctl\n"]);
});

test('cli: bad value: one line, exit code 1, and the data directory is untouched', (t) => {
	const directory = temporaryDirectory(t);
	const { code, errors } = run(directory, ['--data-dir', join(directory, 'd'), '--election-timeout', '12']);
	assert.deepEqual([code, errors], [1, 'quorate: --election-timeout: "12" must be at least 5 times --heartbeat-interval (100)\n']);
	assert.deepEqual(readdirSync(directory), []);
});

test('cli: configuration file: is read from the given path, and a missing file is reported', (t) => {
	const directory = temporaryDirectory(t);
	writeFileSync(join(directory, 'm.yml'), 'colour: blue\n');
	assert.match(run(directory, ['--config-file', 'm.yml']).errors, /^quorate: --config-file m.yml: unknown key "colour".*\n$/);
	assert.match(run(directory, ['--config-file', 'none.yml']).errors, /^quorate: --config-file: "none.yml" cannot be read: ENOENT.*\n$/);
});

test('cli: cluster runner: an unknown member is reported, and nothing is started', (t) => {
	const directory = temporaryDirectory(t);
	const cluster = fileURLToPath(new URL('../../../src/cli/cluster.ts', import.meta.url));
	const done = spawnSync(process.execPath, [cluster, 'd'], { cwd: directory, encoding: 'utf8', timeout: 30_000 });
	assert.deepEqual([done.status, done.stdout, done.stderr], [2, '', 'quorate: unknown member "d": the members are a, b, c\n']);
	assert.deepEqual(readdirSync(directory), []);
});
