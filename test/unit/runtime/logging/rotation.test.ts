import assert from 'node:assert/strict';
import { chmodSync, existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import type { LogSettings, RotationSettings } from '../../../../src/config/settings/log.ts';
import { consoleLine, LogOutputs } from '../../../../src/runtime/logging/outputs.ts';
import { LogRotation } from '../../../../src/runtime/logging/rotation.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';

const openOutputs = (settings) => new LogOutputs(settings, () => {});
const SETTINGS: LogSettings = { format: 'json', standardError: false, standardOutput: false, files: [], rotation: null };
const ROTATION: RotationSettings = { megabytesMax: 1, daysMax: 0, backupsMax: 0, isLocalTime: false, compresses: false };

function setUp(rotation: Partial<RotationSettings>) {
	const directory = makeTempDirectory('log');
	const file = join(directory, 'q.log');
	const outputs = openOutputs({ ...SETTINGS, files: [file] });
	const clock = { now: new Date('2026-11-23T10:00:00.000Z') };
	const rotate = new LogRotation(
		file,
		{ ...ROTATION, ...rotation },
		{
			reopen: () => outputs.reopen(),
			now: () => clock.now,
			failed: (error) => assert.fail(String(error)),
		},
	);
	const fill = (letter: string): void => outputs.write(`${letter.repeat(2 ** 20)}\n`);
	return { directory, file, outputs, rotate, clock, fill };
}

test('log rotation: a file at the size limit is renamed, and logging continues in a new one', async () => {
	const { directory, file, outputs, rotate, fill } = setUp({});
	outputs.write('early\n');
	await rotate.check();
	assert.deepEqual(readdirSync(directory), ['q.log']);
	fill('a');
	await rotate.check();
	outputs.write('late\n');
	assert.equal(readFileSync(file, 'utf8'), 'late\n');
	assert.match(readFileSync(join(directory, 'q-2026-11-23T10-00-00.000.log'), 'utf8'), /^early\na/);
});

test('log rotation: the new file and the compressed one keep the original mode, regardless of the umask', async () => {
	const { directory, file, rotate, clock, fill } = setUp({ compresses: true });
	chmodSync(file, 0o660);
	fill('a');
	await rotate.check();
	clock.now = new Date('2026-11-23T10:00:11.000Z');
	await rotate.check();
	assert.deepEqual(
		readdirSync(directory).map((name) => statSync(join(directory, name)).mode & 0o777),
		[0o660, 0o660],
	);
});

test('log rotation: only the configured number of old files is kept, newest first', async () => {
	const { directory, rotate, clock, fill } = setUp({ backupsMax: 2 });
	for (let day = 1; day <= 4; day++) {
		clock.now = new Date(`2026-11-0${day}T00:00:00.000Z`);
		fill('x');
		await rotate.check();
	}
	assert.deepEqual(readdirSync(directory).sort(), ['q-2026-11-03T00-00-00.000.log', 'q-2026-11-04T00-00-00.000.log', 'q.log']);
});

test('log rotation: a file from a clock that was ahead does not displace a new one', async () => {
	const { directory, rotate, fill } = setUp({ backupsMax: 1 });
	writeFileSync(join(directory, 'q-2026-11-23T18-00-00.000.log'), '');
	fill('x');
	await rotate.check();
	assert.deepEqual(readdirSync(directory).sort(), ['q-2026-11-23T10-00-00.000.log', 'q.log']);
});

test('log rotation: expired files are deleted, and unrelated files are kept', async () => {
	const { directory, rotate } = setUp({ daysMax: 3 });
	for (const name of ['q-2026-11-19T00-00-00.000.log.gz', 'q-2026-11-22T00-00-00.000.log', 'q-old.log', 'r-2026-11-01T00-00-00.000.log']) {
		writeFileSync(join(directory, name), '');
	}
	await rotate.check();
	assert.deepEqual(readdirSync(directory).sort(), ['q-2026-11-22T00-00-00.000.log', 'q-old.log', 'q.log', 'r-2026-11-01T00-00-00.000.log']);
});

test('log rotation: an old file is compressed once no thread can write to it any more', async () => {
	const { directory, rotate, clock, fill } = setUp({ compresses: true });
	const old = join(directory, 'q-2026-11-23T10-00-00.000.log');
	fill('z');
	await rotate.check();
	assert.ok(existsSync(old));
	clock.now = new Date('2026-11-23T10:00:11.000Z');
	await rotate.check();
	assert.deepEqual(readdirSync(directory).sort(), ['q-2026-11-23T10-00-00.000.log.gz', 'q.log']);
	assert.equal(gunzipSync(readFileSync(`${old}.gz`)).length, 2 ** 20 + 1);
});

test('log outputs: a line goes to every file, and a file that cannot be opened is named', () => {
	const directory = makeTempDirectory('log');
	const files = [join(directory, 'a'), join(directory, 'b')];
	openOutputs({ ...SETTINGS, files }).write('line\n');
	assert.deepEqual(
		files.map((file) => readFileSync(file, 'utf8')),
		['line\n', 'line\n'],
	);
	assert.throws(() => openOutputs({ ...SETTINGS, files: [join(directory, 'none', 'x')] }), /--log-outputs: cannot open ".*none\/x" \(ENOENT\)/);
});

test('log outputs: the console format has columns, and the other fields as JSON', () => {
	const line = '{"level":"info","caller":"main","ts":"2026-11-23T10:00:00.000Z","n":1,"msg":"two\\nlines"}\n';
	assert.equal(consoleLine(line), '2026-11-23T10:00:00.000Z\tinfo\tmain\ttwo\\nlines\t{"n":1}\n');
});

test('log rotation: a missing directory is created', () => {
	const file = join(makeTempDirectory('log'), 'new', 'q.log');
	openOutputs({ ...SETTINGS, files: [file], rotation: ROTATION }).write('line\n');
	assert.equal(readFileSync(file, 'utf8'), 'line\n');
});

for (const change of ['deleted', 'replaced']) {
	test(`log rotation: logging continues under the same name after the file is ${change}`, async () => {
		const { file, outputs, rotate } = setUp({});
		await rotate.check();
		rmSync(file);
		if (change === 'replaced') {
			writeFileSync(file, '');
		}
		await rotate.check();
		outputs.write('line\n');
		assert.equal(readFileSync(file, 'utf8'), 'line\n');
	});
}

test('log outputs: as in etcd, a new file has mode 0644, or 0600 with rotation', (t) => {
	const umask = process.umask(0o022);
	t.after(() => process.umask(umask));
	const modes = [null, ROTATION].map((rotation) => {
		const file = join(makeTempDirectory('log'), 'q.log');
		openOutputs({ ...SETTINGS, files: [file], rotation });
		return statSync(file).mode & 0o777;
	});
	assert.deepEqual(modes, [0o644, 0o600]);
});
