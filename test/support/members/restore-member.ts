/** Restores a single-member cluster from a snapshot, with the same name and URLs, so that it keeps its cluster ID. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { makeTempDirectory } from '../cleanup.ts';
import { mustEtcdctl } from '../clients/etcdctl.ts';
import { eventually } from '../eventually.ts';
import { run } from '../processes/run.ts';
import { type Member, quorateCommand } from './member.ts';

/** Returns the path of the snapshot file. */
export async function saveSnapshot(member: Member): Promise<string> {
	const file = join(makeTempDirectory('snapshot'), 'snapshot.db');
	await mustEtcdctl([member.clientUrl], ['snapshot', 'save', file]);
	return file;
}

/**
 * `source` is a snapshot file, or for quorate any source arguments of `quorate import`. If it is null, the member restarts without data. Unless
 * `bumpFlags` is given, quorate reuses revisions as etcd does, which is the harder case for clients.
 */
export async function restoreMember(
	member: Member,
	source: readonly string[] | null,
	bumpFlags: readonly string[] = ['--bump-revision=0'],
): Promise<void> {
	await member.kill();
	rmSync(member.dataDir, { recursive: true });
	if (source !== null) {
		const { name, dataDir, peerUrl } = member;
		const flags = [`--name=${name}`, `--data-dir=${dataDir}`, `--initial-advertise-peer-urls=${peerUrl}`, `--initial-cluster=${name}=${peerUrl}`];
		const { command, args } =
			member.spec.command === 'etcd'
				? { command: 'etcdctl', args: ['snapshot', 'restore', ...source, ...flags] }
				: quorateCommand(['import', ...source, ...flags, ...bumpFlags], 'launcher');
		const { code, stderr } = await run(command, args, { env: { ETCDCTL_API: '3' } });
		assert.equal(code, 0, stderr);
	}
	await member.start();
	await eventually(() => member.client.range('any'), { what: 'the restored member to respond' });
}
