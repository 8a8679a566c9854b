/** A member that stops cleanly archives the writes that the archiver has left, in whatever state the archiver ended. */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { COMMAND_KIND } from '../../../../../src/protocol/command.ts';
import { SILENT } from '../../../../../src/protocol/interfaces/logger.ts';
import { readContent } from '../../../../../src/services/backups/branches/content.ts';
import { lastRestorableIndex } from '../../../../../src/services/backups/pitr/catalog.ts';
import { LogArchive } from '../../../../../src/services/backups/pitr/log-archive.ts';
import { chainsIn, selectLatest, selectPaths } from '../../../../../src/services/backups/pitr/selection.ts';
import { DirectoryTarget } from '../../../../../src/services/backups/targets/directory.ts';
import { TargetError } from '../../../../../src/services/backups/targets/error.ts';
import { encodeTermMark } from '../../../../../src/state/history/execute.ts';
import { encodePublish } from '../../../../../src/state/members/commands.ts';
import { makeTempDirectory } from '../../../../support/cleanup.ts';
import { encodePut, Machine } from '../model/machine.ts';

const HOUR = 3_600_000;
const OPTIONS = { cluster: 'a1', slot: 1, baseMilliseconds: HOUR, keepMilliseconds: HOUR, intervalMilliseconds: HOUR };

/** Two members with the same log. One of them archives it, and the other stops. */
function openCluster(t, protocolVersion = 6) {
	const target = new DirectoryTarget(makeTempDirectory('target'));
	const machine = new Machine(join(makeTempDirectory('machine'), 'data'), 'a1', true);
	let now = Date.UTC(2027, 0, 1);
	let serial = 0;
	machine.elect(encodeTermMark({ id: '00000000000000aa', unixMilliseconds: now }));
	machine.command(COMMAND_KIND.publish, encodePublish({ id: 'a', name: 'm1', clientUrls: [], protocolVersion }), ++serial);
	const warnings: string[] = [];
	const logger = { ...SILENT, log: (level, message) => level === 'warn' && warnings.push(message) };
	const open = (member: string, aheadMs: number, dataDirectory = machine.directory) => {
		const ports = { target, raw: target, now: () => now + aheadMs, monotonic: () => now, logger, random: () => ++serial };
		return new LogArchive({ ...OPTIONS, member, boot: ++serial, dataDirectory }, ports);
	};
	const archiver = open('a', 0);
	/** Returns a copy of the present disk, and an archiver that starts on it. */
	const copyDisk = () => {
		const directory = join(makeTempDirectory('copy'), 'data');
		machine.store.checkpointNow({ index: machine.state.appliedIndex, term: machine.state.appliedTerm });
		cpSync(machine.directory, directory, { recursive: true });
		const copy = { machine: new Machine(directory, 'a1', false), archive: open('a', 0, directory) };
		t.after(async () => {
			await copy.archive.close();
			copy.machine.close();
		});
		return copy;
	};
	t.after(async () => {
		await archiver.close();
		machine.close();
	});
	const actions = {
		put: () => machine.command(COMMAND_KIND.put, encodePut(serial), ++serial),
		beat: () => archiver.beat().then(() => archiver.settled()),
		wait: () => {
			now += 2 * HOUR;
		},
		stop: () => open('b', 0).close(),
		'stop with a clock that is ahead': () => open('b', 2 * HOUR).close(),
	};
	const run = async (steps: readonly (keyof typeof actions)[]) => {
		for (const step of steps) {
			now += 1_000;
			await actions[step]();
		}
		return readContent({ target, raw: target });
	};
	return { target, machine, archiver, warnings, run, copyDisk };
}

/** Lets the archiver do `steps` and no more. The cluster then makes a put, and the other member stops. */
async function stopAfter(t, steps: readonly ('beat' | 'put')[]) {
	const { machine, run } = openCluster(t);
	const content = await run([...steps, 'put', 'stop']);
	const chain = selectLatest(content)?.chain ?? null;
	return { missing: machine.state.appliedIndex - (chain === null ? 0 : lastRestorableIndex(chain)), chains: chainsIn(content).length };
}

test('pitr: clean stop: a member appends to the chain of the archiver', async (t) => {
	assert.deepEqual(await stopAfter(t, ['beat', 'put', 'beat']), { missing: 0, chains: 1 });
});

test('pitr: clean stop: a member starts a chain if no archived command proves that it may append', async (t) => {
	assert.deepEqual(await stopAfter(t, ['beat', 'beat']), { missing: 0, chains: 2 });
});

test('pitr: clean stop: a member starts a chain if the heartbeat names none yet', async (t) => {
	assert.deepEqual(await stopAfter(t, ['beat']), { missing: 0, chains: 2 });
});

test('pitr: clean stop: a member starts a chain if no member has archived yet', async (t) => {
	assert.deepEqual(await stopAfter(t, []), { missing: 0, chains: 1 });
});

test('pitr: clean stop: the chain of a stopped member does not hide later revisions of the archiver', async (t) => {
	const { machine, run } = openCluster(t);
	const content = await run(['beat', 'put', 'stop with a clock that is ahead', 'put', 'beat']);
	// The heartbeat would put the archiver's chain last, but it names that chain only until the next one begins.
	const [path] = selectPaths({ ...content, heartbeats: [] }, { kind: 'revision', revision: machine.state.revision });
	assert.equal(path.chunks.at(-1)?.last, machine.state.appliedIndex);
});

test('pitr: clean stop: an archiver that still runs keeps its role', async (t) => {
	const { archiver, run } = openCluster(t);
	await run(['beat', 'put', 'beat', 'put', 'stop', 'beat']);
	assert.equal(archiver.status.isArchiver, true);
});

for (const [file, steps] of [
	['a chunk', ['beat', 'put', 'beat']],
	['a base snapshot', ['beat']],
] as const) {
	test(`pitr: clean stop: disks that return to the state before ${file} of a stop pause the archive`, async (t) => {
		const { run, copyDisk } = openCluster(t);
		await run(steps);
		const { machine, archive } = copyDisk();
		await run(['put', 'put', 'put', 'stop']);
		// The archiver resumes before the election, which is what reveals the rollback.
		await archive.beat();
		machine.elect(encodeTermMark({ id: '00000000000000bb', unixMilliseconds: 0 }));
		for (let beat = 0; beat < 6; beat++) {
			await archive.beat();
		}
		assert.match(archive.status.fault, /^backups are paused/);
	});
}

test('pitr: clean stop: an archiver that is cut off does not prune the newer snapshot of a stopped member', async (t) => {
	const { target, machine, run, copyDisk } = openCluster(t);
	const { archive } = copyDisk();
	await archive.beat();
	await archive.settled();
	await archive.beat();
	await run(['put', 'stop', 'wait']);
	await archive.beat();
	const { chain } = selectLatest(await readContent({ target, raw: target }));
	assert.equal(lastRestorableIndex(chain), machine.state.appliedIndex);
});

test('pitr: clean stop: a member starts no chain while a member runs 0.10.0', async (t) => {
	assert.equal(chainsIn(await openCluster(t, 5).run(['beat', 'put', 'stop'])).length, 1);
});

for (const [kind, steps] of [
	['base', []],
	['log', ['beat', 'put', 'beat']],
] as const) {
	test(`pitr: clean stop: a member warns if the target refuses its ${kind} file`, async (t) => {
		const { target, warnings, run } = openCluster(t);
		await run(steps);
		const put = target.put.bind(target);
		target.put = (name, content) => (name.includes(`.${kind}.`) ? Promise.reject(new TargetError('full', 'no space left')) : put(name, content));
		await run(['put', 'stop']);
		assert.deepEqual(warnings, ['failed to archive the log']);
	});
}
