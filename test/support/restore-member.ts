/** Restores a cluster of one from a snapshot, with the same name and URLs, so that it keeps its cluster id. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { makeTempDirectory } from './cleanup.ts';
import { mustEtcdctl } from './etcdctl.ts';
import { eventually } from './eventually.ts';
import { type Member, quorateCommand } from './member.ts';
import { run } from './run.ts';

/** Returns the file. */
export async function saveSnapshot(member: Member): Promise<string> {
	const file = join(makeTempDirectory('snapshot'), 'snapshot.db');
	await mustEtcdctl([member.clientUrl], ['snapshot', 'save', file]);
	return file;
}

/** source: a snapshot file, or for quorate any arguments of `quorate import` that name what to restore. null: the member starts without data. */
export async function restoreMember(member: Member, source: readonly string[] | null): Promise<void> {
	await member.kill();
	rmSync(member.dataDir, { recursive: true });
	if (source !== null) {
		const { name, dataDir, peerUrl } = member;
		const flags = [`--name=${name}`, `--data-dir=${dataDir}`, `--initial-advertise-peer-urls=${peerUrl}`, `--initial-cluster=${name}=${peerUrl}`];
		const { command, args } =
			member.spec.command === 'etcd'
				? { command: 'etcdctl', args: ['snapshot', 'restore', ...source, ...flags] }
				: quorateCommand(['import', ...source, ...flags], 'launcher');
		const { code, stderr } = await run(command, args, { env: { ETCDCTL_API: '3' } });
		assert.equal(code, 0, stderr);
	}
	await member.start();
	await eventually(() => member.client.range('any'), { what: 'the restored member to answer' });
}
