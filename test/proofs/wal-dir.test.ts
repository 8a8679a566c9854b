/** Tests --wal-dir on an ext4 file system of its own: moves that are killed at every step, the last release, and a missing, full or frozen disk. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { dumpMember, Samples } from '../compat/samples.ts';
import { makeTempDirectory } from '../support/cleanup.ts';
import { eventually } from '../support/eventually.ts';
import type { Member } from '../support/members/member.ts';
import { DiskFaults } from '../support/storage/disk-faults.ts';
import { LoopDisk } from '../support/storage/loop-disk.ts';
import { assertRefused, attemptStart, type Directories, moveWal, startLastRelease, startWith } from '../support/storage/wal-dir.ts';

const STEPS_MAX = 100;
const samples = new Samples('97e76144');
const disk = new LoopDisk('512M');
after(() => disk.close());

const newDirectories = (): Directories => ({ dataDir: join(makeTempDirectory('wal-dir'), 'data'), walDir: mkdtempSync(join(disk.path, 'wal-')) });

async function healthOf({ clientUrl }: Member): Promise<string> {
	return (await fetch(`${clientUrl}/health`)).text();
}

test('wal-dir: a new member keeps its writes across a kill, refuses to start without its WAL disk, and starts once it is mounted', async () => {
	const mountPoint = join(makeTempDirectory('wal-dir'), 'mount');
	mkdirSync(mountPoint);
	const directories = { ...newDirectories(), walDir: mountPoint };
	const whileMounted = async (work: (member: Member) => Promise<void>): Promise<void> => {
		execFileSync('mount', ['--bind', disk.path, mountPoint]);
		try {
			await work(await startWith(directories));
		} finally {
			execFileSync('umount', ['-l', mountPoint]);
		}
	};
	const value = 'v'.repeat(2 ** 19);
	const keys = Array.from({ length: 60 }, (_, i) => `key${i}`);
	await whileMounted(async (member) => {
		for (const key of keys) {
			await member.client.put(key, value);
		}
		await member.kill();
	});
	await whileMounted(async (member) => {
		await member.client.put('last', 'write');
		await member.stop();
	});
	await assertRefused(directories, { reason: 'data_dir_unusable', message: /mount the WAL disk/, unchanged: [directories.dataDir, mountPoint] });
	await whileMounted(async (member) => {
		for (const key of keys) {
			assert.ok((await member.client.get(key)) === value, key);
		}
		assert.equal(await member.client.get('last'), 'write');
		await member.stop();
	});
	rmSync(join(disk.path, 'quorate.wal'), { recursive: true });
});

for (const commit of ['97e76144', '9ac9c4e'] as const) {
	test(`wal-dir: the last release serves a sample of ${commit} whose WAL has moved, and again after the way back`, async () => {
		const own = new Samples(commit);
		const directories = { ...newDirectories(), dataDir: await own.unpack('killed') };
		const member = await startWith(directories);
		assert.deepEqual(await dumpMember(member), own.lines('killed.expected'));
		await member.client.put('after', 'the move');
		await member.kill();
		for (const walDir of [directories.walDir, directories.dataDir]) {
			await (await startWith({ ...directories, walDir })).stop();
			const old = await startLastRelease({ ...directories, walDir });
			assert.equal(await old.client.get('after'), 'the move');
			await old.kill();
		}
	});
}

for (const move of ['to the WAL disk', 'to another WAL directory', 'back'] as const) {
	test(`wal-dir: a sample of 97e76144 has all its data after kill -9 at every step of the move ${move}`, async () => {
		const faults = new DiskFaults('/');
		let served = 0;
		for (let step = 0; ; step++) {
			assert.ok(step < STEPS_MAX, 'the move does not end');
			const first = { ...newDirectories(), dataDir: await samples.unpack('killed') };
			if (move !== 'to the WAL disk') {
				await moveWal(first);
			}
			const walDir = { 'to the WAL disk': first.walDir, 'to another WAL directory': makeTempDirectory('wal-dir'), back: first.dataDir }[move];
			const directories = { ...first, walDir };
			faults.begin({ kind: 'kill_before', calls: ['flush', 'rename'], skip: step });
			const killed = await attemptStart(startWith(directories, { env: faults.environment }), (member) => member.kill());
			assert.equal(killed?.ended.signal, 'SIGKILL', killed?.message);
			// An operator may downgrade at this point. If the last release serves, its writes must survive too.
			const refused = await attemptStart(startLastRelease({ ...first, walDir: '' }), async (old) => {
				assert.deepEqual(await dumpMember(old), samples.lines('killed.expected'), `the last release after step ${step}`);
				await old.client.put('by', 'the last release');
				await old.kill();
			});
			const member = await startWith(directories);
			if (refused === null) {
				served++;
				assert.equal(await member.client.get('by'), 'the last release', `step ${step}`);
			} else {
				assert.deepEqual(await dumpMember(member), samples.lines('killed.expected'), `step ${step}`);
			}
			await member.stop();
			const folders = [...new Set([first.dataDir, first.walDir, walDir])];
			const copies = folders
				.flatMap((each) => readdirSync(each, { recursive: true, encoding: 'utf8' }))
				.filter((name) => name.includes('segment-1-'));
			assert.equal(copies.length, 1, `step ${step}: ${copies.join(', ')}`);
			for (const each of folders) {
				rmSync(each, { recursive: true });
			}
			// The member logs this line after the WAL is in place.
			if (killed.message.includes('"msg":"starting"')) {
				console.log(`figure: ${move}: killed at ${step + 1} steps; the last release then served after ${served} and refused after the others`);
				break;
			}
		}
		faults.close();
	});
}

test('wal-dir: a move to a disk without enough free space is refused', async () => {
	const directories = newDirectories();
	await (await startWith({ ...directories, walDir: '' })).stop();
	disk.fillUpTo(4 * 2 ** 20);
	try {
		await assertRefused(directories, { reason: 'disk_full', message: /too full: free \d+ MiB/, unchanged: Object.values(directories) });
	} finally {
		disk.removeBallast();
	}
});

test('wal-dir: a member rejects puts while its WAL disk is nearly full', async () => {
	const member = await startWith(newDirectories());
	disk.fillUpTo(40 * 2 ** 20);
	try {
		await eventually(async () => /NEARLY FULL|NOSPACE/.test(await healthOf(member)), { what: '/health to fail' });
		await assert.rejects(member.client.put('a', '1'), /space/);
	} finally {
		disk.removeBallast();
	}
	await eventually(async () => (await healthOf(member)).includes('"true"'), { what: '/health to pass' });
	await member.client.put('a', '1');
	await member.stop();
});

test('wal-dir: an idle member with several threads detects a frozen WAL disk', async () => {
	const member = await startWith(newDirectories(), { flags: { placement: 'own' } });
	await member.client.put('a', '1');
	await disk.freeze();
	try {
		await member.waitForLog('storage is stalled');
	} finally {
		disk.thaw();
	}
	await member.stop();
});
