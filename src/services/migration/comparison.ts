/**
 * Applies the source's compactions to this cluster, and compares the hashes of all members of both clusters. Two hashes are comparable only if they
 * have the same compact revision.
 */
import { setTimeout as delay, setImmediate as nextIteration } from 'node:timers/promises';
import { CODES, codeRow } from '../../base/error-codes.ts';
import { reasonOf } from '../../base/reason.ts';
import type { PeerHash } from '../../protocol/messages.ts';
import { HashKv } from '../../state/mvcc/hash-kv.ts';
import { LATEST } from '../../state/mvcc/latest-tree.ts';
import { compactRevision } from '../../state/mvcc/store-state.ts';
import { endangersLeases, hashReference, type Reference } from './detour.ts';
import type { Follower } from './follower.ts';
import { findBumpRevision } from './loader.ts';
import { reach, type Session, updateReport } from './session.ts';
import type { SourceHash } from './source.ts';

export interface Comparison {
	readonly revision: number;
	/** Empty if all hashes are equal, and no member has failed to compute its hash. */
	readonly difference: string;
	/** The time for which the comparison kept a member of the source busy. */
	readonly sourceMilliseconds: number;
}

type Hash = { readonly kind: 'hash' } & Omit<SourceHash, 'revision'>;
/** A `skipped` member is listed in the status, but does not block the cutover. A `failed` member responded with an error, and blocks it. */
type Result = Hash | { readonly kind: 'skipped'; readonly reason: string } | { readonly kind: 'failed'; readonly reason: string };
type Named = Result & { readonly name: string };

/** The result for a member that compacted during the comparison. Its compact revision equals no real one, so the comparison is repeated. */
const OVERTAKEN: Hash = { kind: 'hash', hash: 0, compactRevision: Number.POSITIVE_INFINITY };
const SILENT: Result = { kind: 'skipped', reason: 'does not respond' };
const SPARED: Result = { kind: 'skipped', reason: 'is the leader, and its hash could make leases expire' };
const LEADER = 'the leader of this cluster';
const REACH_MILLISECONDS = 30_000;
const ATTEMPTS_MAX = 5;
const RECORDS_PER_ITERATION = 128;
const PEER_RETRY_MILLISECONDS = [200, 1_000, 3_000];

/** etcd has no cheap call that returns its compaction revision, so this searches for the oldest readable revision, up to the store's own. */
export async function syncCompaction({ source, local }: Session): Promise<void> {
	let compacted = Math.max(1, local.read(compactRevision));
	let readable = local.revision;
	if (compacted >= readable || !(await source.isCompacted(compacted)) || (await source.isCompacted(readable))) {
		return;
	}
	while (readable - compacted > 1) {
		const middle = Math.floor((compacted + readable) / 2);
		[compacted, readable] = (await source.isCompacted(middle)) ? [middle, readable] : [compacted, middle];
	}
	await local.step({ kind: 'compact', revision: readable });
}

/**
 * Members that do not respond or lag, and a leader whose hash would endanger leases, are left out and listed in the report. Returns null if that
 * leaves no member of the source, or if compactions interrupted every attempt.
 */
export async function compareHashes(session: Session, follower: Follower): Promise<Comparison | null> {
	const { local, migration } = session;
	for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
		const reference = await hashReference(session, follower);
		if (reference === null) {
			return null;
		}
		await reach(session, reference.revision, REACH_MILLISECONDS);
		if (reference.compactRevision > local.read(compactRevision)) {
			await local.step({ kind: 'compact', revision: reference.compactRevision });
		}
		const [own, others] = await Promise.all([clusterHashes(session, reference), otherSourceHashes(session, reference)]);
		const all = [...own, ...others];
		// etcd 3.4 reports 0 instead of -1 in some cases if it was never compacted.
		const isComparable = (hash: Hash): boolean => Math.max(0, hash.compactRevision) === Math.max(0, reference.compactRevision);
		const differing = all.flatMap((each) =>
			each.kind === 'hash' && isComparable(each) && each.hash !== reference.hash ? [`${each.name} has ${each.hash}`] : [],
		);
		if (differing.length > 0 && migration().report.bumpRevision === undefined) {
			// A stored report may lack `bumpRevision`, which affects the hash. Find it, and compare again.
			await updateReport(session, { bumpRevision: await findBumpRevision(session) });
			continue;
		}
		if (differing.length > 0 || all.every((each) => each.kind !== 'hash' || isComparable(each))) {
			const uncompared = all.flatMap((each) => (each.kind === 'skipped' ? [`${each.name} ${each.reason}`] : []));
			if (uncompared.join() !== (migration().report.uncompared ?? []).join()) {
				await updateReport(session, { uncompared });
			}
			const { revision, endpoint, hash, milliseconds } = reference;
			const difference =
				differing.length > 0
					? `the data differs at revision ${revision}: etcd at ${endpoint} has the hash ${hash}, but ${differing.join(', ')}`
					: all.flatMap((each) => (each.kind === 'failed' ? [`${each.name} cannot compute its hash: ${each.reason}`] : [])).join('; ');
			return { revision, difference, sourceMilliseconds: milliseconds };
		}
	}
	return null;
}

/**
 * Returns the hashes of this cluster's members. If etcd was restored with --bump-revision, its hash includes an empty record that this store lacks.
 * The leader then hashes its store with and without that record. A follower that matches the hash without the record is assigned the hash with it.
 */
async function clusterHashes(session: Session, reference: Reference): Promise<readonly Named[]> {
	const { bumpRevision = 0 } = session.migration().report;
	const [own, peers] = await Promise.all([ownHash(session, reference.revision, 0), peerHashes(session, reference)]);
	const bumped = bumpRevision === 0 ? own : await ownHash(session, reference.revision, bumpRevision);
	if (own.compactRevision !== bumped.compactRevision) {
		return [{ name: LEADER, ...OVERTAKEN }];
	}
	return [
		{ name: LEADER, ...bumped },
		...peers.map((peer) => (peer.kind === 'hash' && peer.hash === own.hash ? { ...peer, hash: bumped.hash } : peer)),
	];
}

async function ownHash({ local, signal }: Session, revision: number, bumpRevision: number): Promise<Hash> {
	const work = new HashKv(revision, LATEST, bumpRevision);
	for (;;) {
		const outcome = local.read((view) => work.step(view, RECORDS_PER_ITERATION));
		if (outcome.kind !== 'more') {
			return outcome.kind === 'hash_kv' ? { kind: 'hash', hash: outcome.hash, compactRevision: outcome.compactRevision } : OVERTAKEN;
		}
		await nextIteration(undefined, { signal });
	}
}

/** A follower may not have applied the revision or the compaction yet, or may be busy with other hashes, so the request is repeated. */
async function peerHashes({ peerHashes: fetch, signal }: Session, { revision, compactRevision: compacted }: SourceHash): Promise<readonly Named[]> {
	const isEarly = (hash: PeerHash | null): boolean =>
		hash !== null &&
		(hash.code === CODES.future_revision.code ||
			hash.code === CODES.too_many_requests.code ||
			(hash.code === CODES.ok.code && hash.compactRevision < compacted));
	let found = await fetch(revision);
	for (const milliseconds of PEER_RETRY_MILLISECONDS) {
		if (found.some(({ hash }) => isEarly(hash))) {
			await delay(milliseconds, undefined, { signal });
			found = await fetch(revision);
		}
	}
	return found.map(({ name, hash }) => ({ name: `the member ${name}`, ...peerResult(hash) }));
}

function peerResult(found: PeerHash | null): Result {
	switch (found?.code) {
		case undefined:
			return SILENT;
		case CODES.ok.code:
			return { kind: 'hash', hash: found.hash, compactRevision: found.compactRevision };
		case CODES.compacted.code:
			return OVERTAKEN;
		case CODES.future_revision.code:
			return { kind: 'skipped', reason: 'is still catching up' };
		default:
			return { kind: 'failed', reason: codeRow(found?.code ?? 0)?.text ?? `error ${found?.code}` };
	}
}

/** The members are hashed one after another, so that only one of them is busy at a time. */
async function otherSourceHashes(session: Session, reference: Reference): Promise<readonly Named[]> {
	const { source, migration } = session;
	const hashes: Named[] = [];
	for (const endpoint of migration().source.endpoints.filter((each) => each !== reference.endpoint)) {
		// The session's member is in this list only if `hashReference` skipped it because hashing it could make leases expire.
		hashes.push({ name: `etcd at ${endpoint}`, ...(endpoint === source.endpoint ? SPARED : await sourceResult(session, endpoint, reference)) });
	}
	return hashes;
}

async function sourceResult(session: Session, endpoint: string, { revision, compactRevision: compacted }: Reference): Promise<Result> {
	const { others, hashMilliseconds } = session;
	const member = await others.reach(endpoint);
	if (member === null) {
		return SILENT;
	}
	try {
		if (endangersLeases(session, await member.status())) {
			return SPARED;
		}
		// etcd rejects a request to hash exactly its compact revision, so request its current revision (0) in that case.
		const found = await member.hash(revision === compacted ? 0 : revision, hashMilliseconds);
		return found.revision === revision ? { kind: 'hash', hash: found.hash, compactRevision: found.compactRevision } : OVERTAKEN;
	} catch (error) {
		if (reasonOf(error) === CODES.compacted.text) {
			return OVERTAKEN;
		}
		return (await others.reach(endpoint)) === null ? SILENT : { kind: 'failed', reason: reasonOf(error) };
	}
}
