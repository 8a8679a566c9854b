/**
 * Implements --experimental-initial-corrupt-check. Before serving clients, a member compares its store's hash with the other members' hashes at the
 * same revision. A mismatch is fatal. As in etcd, a peer is skipped if it is unreachable, returns no hash, or has a different compact revision.
 *
 * etcd also skips a peer that does not respond within the request timeout. Here, the member then starts to serve, and the check continues.
 */

import { setTimeout as delay, setImmediate } from 'node:timers/promises';
import type { EngineReader } from '../../base/engine.ts';
import { CODES } from '../../base/error-codes.ts';
import { FatalError, REBUILD } from '../../base/exit-codes.ts';
import { pauseAfter } from '../../base/pacing.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { list } from '../../state/members/table.ts';
import { HashKv } from '../../state/mvcc/hash-kv.ts';
import type { HashKvResult } from '../../state/mvcc/hash-record.ts';
import { readStoreState } from '../../state/mvcc/store-state.ts';
import type { PeerTls } from './http-client.ts';
import { callPeer, HASH, identityHeaders } from './rpcs.ts';

export interface InitialCheck {
	readonly reader: EngineReader;
	readonly clusterId: string;
	/** This member's ID in hex. */
	readonly selfId: string;
	readonly tls: PeerTls;
	readonly logger: Logger;
	/** How long the check may delay serving. */
	readonly waitMilliseconds: number;
	/** Timeout for a peer's hash. */
	readonly peerMilliseconds: number;
}

export interface StartedCheck {
	/** Resolves when the check has ended and no longer uses the reader. Rejects with FatalError store_damaged on a mismatch. */
	readonly done: Promise<void>;
	/** After this call, the check does not use the reader. */
	cancel(): void;
}

/** In the `background` phase, the member serves clients. */
interface Progress {
	phase: 'waiting' | 'background' | 'ended';
}

const PAGE_RECORDS = 64;
const SLICE_MILLISECONDS = 1;

/** Resolves when the member may serve clients. Rejects if a mismatch is found before then. */
export async function checkBeforeServing(check: InitialCheck): Promise<StartedCheck> {
	const progress: Progress = { phase: 'waiting' };
	const cancel = (): void => {
		progress.phase = 'ended';
	};
	const done = compare(check, progress).finally(cancel);
	await Promise.race([done, delay(check.waitMilliseconds, null, { ref: false })]);
	if (progress.phase === 'waiting') {
		progress.phase = 'background';
		check.logger.log('info', 'the initial corruption check continues in the background', { 'local-member-id': check.selfId });
	}
	return { done, cancel };
}

async function compare({ reader, clusterId, selfId, tls, logger, peerMilliseconds }: InitialCheck, progress: Progress): Promise<void> {
	const others = reader.read(list).filter(({ id }) => id !== selfId);
	if (others.length === 0) {
		return;
	}
	const { revision } = reader.read(readStoreState);
	logger.log('info', 'starting initial corruption check', { 'local-member-id': selfId, revision });
	// All members hash at the same time. If no peer returns a hash, the local hash is abandoned.
	const hashing = hashStore(reader, revision, progress);
	const peers = others.map(async ({ id, peerUrls }) => {
		const headers = identityHeaders({ clusterId, selfId, to: id });
		const remote = await callPeer(HASH, revision, { urls: peerUrls, headers, tls }, peerMilliseconds);
		const own = remote?.code === CODES.ok.code ? await hashing : null;
		if (own === null || remote?.compactRevision !== own.compactRevision) {
			const fields = { 'remote-peer-id': id, code: remote?.code ?? null, 'compact-revision': own?.compactRevision ?? null };
			logger.log('warn', 'could not compare the store with a remote peer', fields);
		} else if (remote.hash !== own.hash) {
			const where = `at revision ${revision}, compacted at ${own.compactRevision}`;
			const hashes = `its hash is ${own.hash}, but member ${id} has ${remote.hash}`;
			throw new FatalError('store_damaged', `store: member ${selfId} found data inconsistency with peers ${where}: ${hashes}; ${REBUILD}`);
		}
	});
	// A corrupt record fails the check without waiting for the peers.
	await Promise.race([Promise.all(peers), Promise.all([hashing, ...peers])]);
	if (progress.phase !== 'ended') {
		logger.log('info', 'initial corruption check passed', { 'local-member-id': selfId });
	}
}

/** Returns null if the check has ended, or if a compaction has removed the revision. */
async function hashStore(reader: EngineReader, revision: number, progress: Progress): Promise<HashKvResult | null> {
	const hash = new HashKv(revision);
	while (progress.phase !== 'ended') {
		const began = performance.now();
		const page = reader.read((view) => {
			let last = hash.step(view, PAGE_RECORDS);
			while (last.kind === 'more' && performance.now() - began < SLICE_MILLISECONDS) {
				last = hash.step(view, PAGE_RECORDS);
			}
			return last;
		});
		if (page.kind !== 'more') {
			return page.kind === 'hash_kv' ? page : null;
		}
		await (progress.phase === 'waiting' ? setImmediate() : delay(pauseAfter('check', performance.now() - began)));
	}
	return null;
}
