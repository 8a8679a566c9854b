/**
 * Implements --experimental-initial-corrupt-check. Before serving clients, a member compares its store's hash with the other members' hashes at the
 * same revision. As in etcd, a peer is skipped if it is unreachable, returns no hash, or has a different compact revision. A mismatch is fatal, unless
 * a majority of the voters has this member's hash. In etcd, one corrupt member keeps each of the others from restarting.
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
	readonly slot: number;
	readonly restoredState: string | undefined;
	readonly tls: PeerTls;
	readonly logger: Logger;
	/** How long the check may delay serving, and how long it waits for the other peers after a mismatch. */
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
	hasMismatch: boolean;
}

const PAGE_RECORDS = 64;
const SLICE_MILLISECONDS = 1;

/** Resolves when the member may serve clients. Rejects if a mismatch is found before then. */
export async function checkBeforeServing(check: InitialCheck): Promise<StartedCheck> {
	const progress: Progress = { phase: 'waiting', hasMismatch: false };
	const cancel = (): void => {
		progress.phase = 'ended';
	};
	const done = compare(check, progress).finally(cancel);
	await Promise.race([done, delay(check.waitMilliseconds, null, { ref: false })]);
	if (progress.hasMismatch) {
		await done;
	}
	if (progress.phase === 'waiting') {
		progress.phase = 'background';
		check.logger.log('info', 'the initial corruption check continues in the background', { 'local-member-id': check.selfId });
	}
	return { done, cancel };
}

async function compare(check: InitialCheck, progress: Progress): Promise<void> {
	const { reader, clusterId, selfId, slot, restoredState, tls, logger, peerMilliseconds } = check;
	const members = reader.read(list);
	const others = members.filter(({ id }) => id !== selfId);
	if (others.length === 0) {
		return;
	}
	const { revision } = reader.read(readStoreState);
	logger.log('info', 'starting initial corruption check', { 'local-member-id': selfId, revision });
	// All members hash at the same time. If no peer returns a hash, the local hash is abandoned.
	const hashing = hashStore(reader, revision, progress);
	const agreeing = new Set([selfId]);
	const mismatches: string[] = [];
	let onMismatch = (): void => {};
	const firstMismatch = new Promise<void>((resolve) => {
		onMismatch = resolve;
	});
	const peers = others.map(async ({ id, peerUrls }) => {
		const headers = identityHeaders({ clusterId, selfId, to: id, slot, restoredState });
		const remote = await callPeer(HASH, revision, { urls: peerUrls, headers, tls }, peerMilliseconds);
		const own = remote?.code === CODES.ok.code ? await hashing : null;
		if (own === null || remote?.compactRevision !== own.compactRevision) {
			const fields = { 'remote-peer-id': id, code: remote?.code ?? null, 'compact-revision': own?.compactRevision ?? null };
			logger.log('warn', 'could not compare the store with a remote peer', fields);
		} else if (remote.hash === own.hash) {
			agreeing.add(id);
		} else {
			progress.hasMismatch = true;
			onMismatch();
			mismatches.push(`at revision ${revision}, compacted at ${own.compactRevision}: its hash is ${own.hash}, but member ${id} has ${remote.hash}`);
		}
	});
	// A corrupt record fails the check without waiting for the peers. After a mismatch, a peer that hangs must not keep this member running.
	const deadline = firstMismatch.then(() => delay(check.waitMilliseconds, null, { ref: false }));
	await Promise.race([Promise.all(peers), Promise.all([hashing, ...peers]), deadline]);
	const voters = members.filter(({ learner }) => !learner);
	if (mismatches.length > 0 && voters.filter(({ id }) => agreeing.has(id)).length * 2 <= voters.length) {
		throw new FatalError('store_damaged', `store: member ${selfId} found data inconsistency with peers ${mismatches[0]}; ${REBUILD}`);
	}
	for (const mismatch of mismatches) {
		logger.log('error', "a peer's store differs from that of the majority", { 'local-member-id': selfId, mismatch });
	}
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
