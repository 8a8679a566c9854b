/**
 * Simulates two containers that share a volume. The second member runs in its own network, mount and PID namespaces, where no socket of the first is
 * reachable.
 */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { quorateCommand, startMember } from '../../support/members/member.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { type RunResult, run } from '../../support/processes/run.ts';

const DATA_DIR_BUSY = 4;

/** Returns the `unshare` arguments for container-like namespaces, or null if this user may not create them. */
async function containerCommand(volume: string, mountedAt: string): Promise<readonly string[] | null> {
	const namespaces = [
		'--net',
		'--mount',
		'--pid',
		'--fork',
		'--kill-child',
		'--mount-proc',
		...(process.getuid?.() === 0 ? [] : ['--map-root-user']),
	];
	const command = [...namespaces, 'sh', '-c', 'ip link set lo up; mount --bind "$0" "$1" && shift && exec "$@"', volume, mountedAt];
	const tried = await run('unshare', [...command, 'true']).catch(() => null);
	return tried?.code === 0 ? command : null;
}

/** Without namespaces, the second member runs next to the first and must still be rejected. */
async function runSecond(volume: string): Promise<RunResult> {
	const mountedAt = join(makeTempDirectory('mount'), 'data');
	mkdirSync(mountedAt);
	const container = await containerCommand(volume, mountedAt);
	const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
	const { command, args } = quorateCommand([
		'--name=m1',
		`--data-dir=${container === null ? volume : mountedAt}`,
		`--listen-client-urls=${client}`,
		`--advertise-client-urls=${client}`,
		`--listen-peer-urls=${peer}`,
	]);
	return container === null ? run(command, args) : run('unshare', [...container, command, ...args]);
}

test('shared volume: a second member in another container is rejected, and the first keeps serving and can restart after a kill', async () => {
	const member = await startMember();
	await member.client.put('before', '1');
	const second = await runSecond(member.dataDir);
	assert.deepEqual([second.code, second.stderr.includes(`in use by process ${member.pid}, member "m1"`)], [DATA_DIR_BUSY, true], second.stderr);
	await member.client.put('after', '2');
	await member.kill();
	await member.start();
	assert.equal(await member.client.get('after'), '2');
	await member.stop();
});
