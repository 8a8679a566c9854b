/** Creates the gRPC services of one simulated API worker, as server/transport/front-end.ts and workers/api.worker.ts do for a real one. */

import { createHash } from 'node:crypto';
import type { ActorWorker } from '../../src/actors/api/worker.ts';
import { hexToId } from '../../src/base/bytes.ts';
import { makeHeaderIds } from '../../src/protocol/etcdpb/response-header.ts';
import type { Logger } from '../../src/protocol/interfaces/logger.ts';
import type { PeerAddress } from '../../src/protocol/interfaces/peer-links.ts';
import type { RpcServices } from '../../src/protocol/interfaces/rpc-engine.ts';
import type { SharedPools } from '../../src/runtime/shared-limits/pool-metrics.ts';
import type { WorkerGroup } from '../../src/runtime/shared-limits/worker-group.ts';
import { createServices } from '../../src/server/grpc/services.ts';
import { MemberChanges } from '../../src/server/members/member-changes.ts';
import { AuthTableCache } from '../../src/state/auth/auth-table.ts';
import type { MemberRecord } from '../../src/state/members/record.ts';
import { NO_OTHER_DISKS, noMigration } from '../support/fakes/server-ports.ts';
import { openSimAccess } from './access.ts';
import { CLUSTER_ID } from './bootstrap.ts';
import { quotaBytesOf } from './draw-plan.ts';
import type { SimLinks } from './links.ts';
import type { Mailbox } from './mailbox.ts';
import type { MemberContext } from './member-context.ts';
import type { SimStoreEnvironment } from './store-environment.ts';
import { MILLISECOND, SECOND } from './timeline.ts';
import type { SimSocket } from './transfers/socket.ts';
import { openPools, openTransport, type PoolCounters } from './transfers/transport.ts';

const MAX_REQUEST_BYTES = 1_572_864;
const MAX_TXN_OPS = 128;
const MAX_LEARNERS = 2;
const DEFAULT_TOKEN_SECONDS = 300;
/** The wall-clock time at which virtual time starts. */
const UNIX_SECONDS = 1_700_000_000;

export interface WorkerServices {
	readonly rpc: RpcServices;
	readonly changes: MemberChanges;
	readonly pools: SharedPools;
	readonly accept: (socket: SimSocket) => void;
}

interface WorkerPorts {
	readonly worker: ActorWorker;
	readonly mailbox: Mailbox;
	readonly links: SimLinks;
	readonly store: SimStoreEnvironment;
	readonly workers: WorkerGroup;
	readonly counters: PoolCounters;
	readonly logger: Logger;
}

export function openServices(
	{ id, timeline, plan, dice }: MemberContext,
	{ worker, mailbox, links, store, workers, counters, logger }: WorkerPorts,
): WorkerServices {
	const later = (milliseconds: number, work: () => void): void => timeline.after(milliseconds * MILLISECOND, () => mailbox.run(work));
	const changes = new MemberChanges(
		{ strictReconfigCheck: plan.strictReconfigCheck, maxLearners: MAX_LEARNERS, initialClusterToken: CLUSTER_ID },
		{
			worker,
			sha1: (bytes) => createHash('sha1').update(bytes).digest(),
			// A wall clock can stop or go backward, in which case an added member could get an ID that was used before.
			unixSeconds: () => UNIX_SECONDS + (plan.isWallClockStuck ? 0 : Math.floor(timeline.now / SECOND)),
			fetchPeerProgress: (member, done) => links.fetchProgress(addressOf(member), (progress) => mailbox.run(() => done(progress))),
			requestTransfer: (member) => links.notify(addressOf(member), (events) => events.onTransferRequest(worker.selfSlot)),
			later,
		},
	);
	const options = {
		ids: makeHeaderIds(hexToId(CLUSTER_ID), hexToId(id)),
		maxRequestBytes: MAX_REQUEST_BYTES,
		maxTxnOps: MAX_TXN_OPS,
		minLeaseTtlSeconds: 2,
		quotaBytes: quotaBytesOf(plan),
	};
	const clock = (): number => mailbox.thread.seconds;
	const tables = new AuthTableCache();
	const access = openSimAccess(plan.auth.isEnabled ? plan.auth.tokenSeconds : DEFAULT_TOKEN_SECONDS, {
		worker,
		tables,
		workers,
		logger,
		later,
		dice,
		now: clock,
		unixSeconds: () => UNIX_SECONDS + clock(),
	});
	mailbox.run(access.begin);
	const transportPorts = { mailbox, dice, logger, counters, later };
	const pools = openPools(plan, transportPorts);
	const rpc = createServices(
		{
			worker,
			fileSizes: () => ({ fileBytes: 0, usedBytes: store.usedBytes() }),
			storeSizes: () => ({ fileBytes: 0, usedBytes: store.usedBytes(), freeBytes: null }),
			later,
			randomId: () => BigInt(1 + dice.below(2 ** 31)),
			options,
			tables,
			clock,
			pools,
			diskGates: NO_OTHER_DISKS,
			migration: noMigration(worker),
		},
		{ changes, access, workers, snapshots: { begin: () => () => {} } },
	);
	return { rpc, changes, pools, accept: openTransport(rpc, pools, transportPorts) };
}

function addressOf({ id, slot, peerUrls, name }: MemberRecord): PeerAddress {
	return { id, slot, urls: peerUrls, name };
}
