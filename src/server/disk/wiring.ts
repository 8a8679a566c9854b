/** Runs the disk guard on an API worker. */

import { DISK } from '../../net/peers/rpcs.ts';
import type { ApiContext } from '../wiring.ts';
import { repeat } from '../wiring.ts';
import { DISK_CHECK_MILLISECONDS, DiskGuard } from './disk-guard.ts';

const LEADER_TRANSFER_MILLISECONDS_MIN = 1_000;

export function guardDisk(context: ApiContext): void {
	const { config, self, worker, logger, peers, closed } = context;
	const guard = new DiskGuard(
		{ selfId: self.memberId, handOverMilliseconds: Math.max(LEADER_TRANSFER_MILLISECONDS_MIN, config.electionTimeout) },
		{ worker, logger, fetchDiskState: (member, done) => void peers.call(member, DISK, {}).then((disk) => closed.aborted || done(disk)) },
	);
	repeat(context, () => guard.check(), DISK_CHECK_MILLISECONDS);
}
