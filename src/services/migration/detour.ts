/**
 * An etcd member applies no writes while it computes a hash, which takes at least a second per gigabyte. During the comparison of a large source, the
 * watch and the forwarded requests therefore use a member that is not being hashed: the detour.
 */
import type { Follower } from './follower.ts';
import { shortestTtl } from './leases.ts';
import { type Session, updateReport } from './session.ts';
import type { SourceClient, SourceHash, SourceStatus } from './source.ts';

/** A smaller source is hashed in less time than a detour takes to set up. */
const DETOUR_BYTES_MIN = 16 * 2 ** 20;
/** The time for the other members of this cluster to learn of a detour, and for their requests in flight to finish. */
const SETTLE_MILLISECONDS = 250;
/** etcd's speed if its file is not cached: it then reads one page at a time. */
const HASH_BYTES_PER_SECOND = 30_000_000;

/** The hash with which all others are compared, and the member that computed it. */
export interface Reference extends SourceHash {
	readonly endpoint: string;
	readonly milliseconds: number;
}

/**
 * Hashes one member at its current revision: the session's own, if that is safe. All others may then be hashed until `endDetour` is called. Returns
 * null if no member can be hashed safely.
 */
export async function hashReference(session: Session, follower: Follower): Promise<Reference | null> {
	const { source, hashMilliseconds } = session;
	const status = await source.status();
	if (status.bytesInUse < DETOUR_BYTES_MIN) {
		return hashNow(session, source);
	}
	const standby = await findStandby(session);
	if (session.migration().source.endpoints.length > 1 && endangersLeases(session, status)) {
		if (standby === null) {
			session.logger.log('warn', "migration: cannot compare the hashes: only etcd's leader responds, and its hash could make leases expire");
			return null;
		}
		await takeDetour(session, source);
		return hashNow(session, standby);
	}
	const found = await follower.whileBlocked(standby, async () => {
		await takeDetour(session, standby ?? source);
		const result = await hashNow(session, source);
		// The member must first apply the writes that arrived during the hash.
		await source.head(0, hashMilliseconds);
		return result;
	});
	await takeDetour(session, source);
	return found;
}

/** Before etcd 3.7, a leader renews no leases while it computes a hash. Clients renew after a third of the TTL, and another third is left as a margin. */
export function endangersLeases(session: Session, { isLeader, bytesInUse }: SourceStatus): boolean {
	return isLeader && bytesInUse >= DETOUR_BYTES_MIN && bytesInUse / HASH_BYTES_PER_SECOND > shortestTtl(session) / 3;
}

/** Also ends a detour that an earlier session left behind. */
export function endDetour(session: Session): Promise<void> {
	return setDetour(session, '');
}

async function hashNow({ hashMilliseconds }: Session, member: SourceClient): Promise<Reference> {
	await member.head();
	const began = performance.now();
	const found = await member.hash(0, hashMilliseconds);
	return { ...found, endpoint: member.endpoint, milliseconds: performance.now() - began };
}

async function takeDetour(session: Session, member: SourceClient): Promise<void> {
	if (session.migration().report.detour !== member.endpoint) {
		await setDetour(session, member.endpoint);
		await session.local.until(() => false, SETTLE_MILLISECONDS, session.signal);
	}
}

async function setDetour(session: Session, detour: string): Promise<void> {
	if ((session.migration().report.detour ?? '') !== detour) {
		await updateReport(session, { detour });
		session.logger.log('debug', 'migration: detour changed', { detour });
	}
}

/** Returns a client for another member that responds, or null if there is none. */
async function findStandby({ source, others, migration }: Session): Promise<SourceClient | null> {
	for (const endpoint of migration().source.endpoints.filter((each) => each !== source.endpoint)) {
		const member = await others.reach(endpoint);
		if (member !== null) {
			return member;
		}
	}
	return null;
}
