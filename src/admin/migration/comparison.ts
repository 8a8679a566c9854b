/** Repeats the source's compactions, and compares the hashes of all members of both clusters. Hashes are comparable only at equal compactions. */
import { setTimeout as delay, setImmediate as nextIteration } from 'node:timers/promises';
import { CODES } from '../../base/error-codes.ts';
import { HashKv } from '../../state/mvcc/hash-kv.ts';
import { compactRevision } from '../../state/mvcc/store-state.ts';
import { endangersLeases, hashReference, type Reference } from './detour.ts';
import type { Follower } from './follower.ts';
import { reach, type Session } from './session.ts';
import type { SourceHash } from './source.ts';

export interface Comparison {
	readonly revision: number;
	/** Empty if all hashes are equal. */
	readonly difference: string;
	/** The time for which the comparison kept a member of the source busy. */
	readonly sourceMilliseconds: number;
}

const REACH_MILLISECONDS = 30_000;
const ATTEMPTS_MAX = 5;
const RECORDS_PER_ITERATION = 128;
const PEER_RETRY_MILLISECONDS = 200;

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
 * Leaves out members that do not respond, and a leader whose hash would endanger leases. Returns null if that leaves no member of the source, or if
 * compactions interrupted every attempt.
 */
export async function compareHashes(session: Session, follower: Follower): Promise<Comparison | null> {
	const { local } = session;
	for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
		const reference = await hashReference(session, follower);
		if (reference === null) {
			return null;
		}
		await reach(session, reference.revision, REACH_MILLISECONDS);
		if (reference.compactRevision > local.read(compactRevision)) {
			await local.step({ kind: 'compact', revision: reference.compactRevision });
		}
		const [own, peers, others] = await Promise.all([
			ownHash(session, reference.revision),
			peerHashes(session, reference),
			otherSourceHashes(session, reference),
		]);
		const all = [{ name: 'the leader of this cluster', hash: own }, ...peers, ...others];
		// etcd 3.4 reports 0 instead of -1 in some cases if it was never compacted.
		const isComparable = (hash: Hash): boolean => Math.max(0, hash.compactRevision) === Math.max(0, reference.compactRevision);
		const differing = all.filter(({ hash }) => hash !== null && isComparable(hash) && hash.hash !== reference.hash);
		if (differing.length > 0 || (own !== null && all.every(({ hash }) => hash === null || isComparable(hash)))) {
			const hashes = differing.map(({ name, hash }) => `${name} has ${hash?.hash}`).join(', ');
			const difference = `the data differs at revision ${reference.revision}: etcd at ${reference.endpoint} has the hash ${reference.hash}, but ${hashes}`;
			return { revision: reference.revision, difference: differing.length === 0 ? '' : difference, sourceMilliseconds: reference.milliseconds };
		}
	}
	return null;
}

type Hash = Omit<SourceHash, 'revision'>;
type Named = { readonly name: string; readonly hash: Hash | null };

/** A hash with a compaction revision that matches no other, for a member that has compacted the revision in the meantime. */
const OVERTAKEN: Hash = { hash: 0, compactRevision: Number.POSITIVE_INFINITY };

async function ownHash({ local, signal }: Session, revision: number): Promise<Hash | null> {
	const work = new HashKv(revision);
	for (;;) {
		const outcome = local.read((view) => work.step(view, RECORDS_PER_ITERATION));
		if (outcome.kind !== 'more') {
			return outcome.kind === 'hash_kv' ? outcome : null;
		}
		await nextIteration(undefined, { signal });
	}
}

/** A follower may not have applied the revision or the compaction yet, so it gets a second chance. */
async function peerHashes({ peerHashes: fetch, signal }: Session, { revision, compactRevision: compacted }: SourceHash): Promise<readonly Named[]> {
	let found = await fetch(revision);
	if (
		found.some(
			({ hash }) => hash !== null && (hash.code === CODES.future_revision.code || (hash.code === CODES.ok.code && hash.compactRevision < compacted)),
		)
	) {
		await delay(PEER_RETRY_MILLISECONDS, undefined, { signal });
		found = await fetch(revision);
	}
	return found.map(({ name, hash }) => ({
		name: `the member ${name}`,
		hash: hash?.code === CODES.ok.code ? hash : hash?.code === CODES.compacted.code ? OVERTAKEN : null,
	}));
}

/** The members are hashed one after another, so that only one of them is busy at a time. */
async function otherSourceHashes(session: Session, { revision, compactRevision: compacted, endpoint: hashed }: Reference): Promise<readonly Named[]> {
	const { source, others, migration, hashMilliseconds } = session;
	const hashes: Named[] = [];
	for (const endpoint of migration().source.endpoints.filter((each) => each !== source.endpoint && each !== hashed)) {
		const member = await others.reach(endpoint);
		try {
			if (member === null || endangersLeases(session, await member.status())) {
				continue;
			}
			// etcd cannot hash its compaction revision by number.
			const hash = await member.hash(revision === compacted ? 0 : revision, hashMilliseconds);
			hashes.push({ name: `etcd at ${endpoint}`, hash: hash.revision === revision ? hash : OVERTAKEN });
		} catch (error) {
			hashes.push({ name: endpoint, hash: error instanceof Error && error.message === CODES.compacted.text ? OVERTAKEN : null });
		}
	}
	return hashes;
}
