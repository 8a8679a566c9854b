/** Connects migrations from etcd to an API worker. */

import { hashTimeoutMilliseconds } from '../../base/limits.ts';
import { requestMillisecondsOf } from '../../config/ticks.ts';
import { HASH, MIGRATION_KEY } from '../../net/peers/rpcs.ts';
import type { ApiContext } from '../../server/wiring.ts';
import { list } from '../../state/members/table.ts';
import { Migrations } from './control.ts';

export function openMigrations({ config, self: { clusterId, memberId }, workerId, worker, readers, peers, logger }: ApiContext): Migrations {
	const hashMilliseconds = hashTimeoutMilliseconds(config.quotaBackendBytes);
	const others = () => worker.reader.read(list).filter(({ id }) => id !== memberId);
	const storage = { dataDirectory: config.dataDir, quotaBytes: config.quotaBackendBytes };
	const { requiresCertificate } = config.clientTls;
	return new Migrations(
		{ ...storage, clusterId, memberId, requiresCertificate, isFirstWorker: workerId === 0, requestMilliseconds: requestMillisecondsOf(config) },
		{
			worker,
			logger,
			hashMilliseconds,
			usedBytes: () => readers.sizes().usedBytes,
			peerHashes: (revision) =>
				Promise.all(others().map(async (member) => ({ name: member.name, hash: await peers.call(member, HASH, revision, hashMilliseconds) }))),
			fetchKeys: (id) => Promise.all(others().map(async (member) => (await peers.call(member, MIGRATION_KEY, id))?.key ?? null)),
		},
	);
}
