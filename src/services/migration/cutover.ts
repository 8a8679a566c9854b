/**
 * Runs one attempt of the cutover, up to its commit. Everything whose cost grows with the data happens before the fence, while writes continue. If
 * this code throws or its process ends after the `fence` step, the next driver session rolls the attempt back.
 */
import { blockersOf } from '../../state/migration/record.ts';
import { compareAuth, syncAuth } from './access.ts';
import { syncCompaction } from './comparison.ts';
import { clearFences, newFenceId, raiseFence } from './fence.ts';
import { syncLeases } from './leases.ts';
import type { Monitor } from './monitor.ts';
import { reach, type Session } from './session.ts';

/** If the store needs longer to reach the source's revision, the pause of the writes would be too long. */
const LAG_MILLISECONDS_MAX = 500;
const LAG_CHECKS_MAX = 10;
/** A comparison without a result is repeated for this long. */
const COMPARE_MILLISECONDS_MAX = 120_000;
const COMPARE_RETRY_MILLISECONDS = 1_000;
/** A cutover is rolled back if it holds the writes for longer. */
const PAUSE_MILLISECONDS_MAX = 3_000;

export async function cutOver(session: Session, monitor: Monitor): Promise<void> {
	const reason = await prepare(session, monitor);
	if (reason !== '') {
		await session.step({ kind: 'refuse', reason });
		return;
	}
	const fenceId = newFenceId(session.migration());
	await session.step({ kind: 'fence', fenceId });
	const finished = new AbortController();
	const timeout = session.local.until(() => false, PAUSE_MILLISECONDS_MAX, finished.signal).then(() => null);
	const revision = await Promise.race([fenceAndCatchUp(session, fenceId), timeout]).finally(() => finished.abort());
	if (revision === null) {
		throw new Error(`etcd could not be fenced and copied within ${PAUSE_MILLISECONDS_MAX} ms`);
	}
	await session.step({ kind: 'commit', revision });
}

/** Returns the reason why the cutover is refused, or an empty string. */
async function prepare(session: Session, monitor: Monitor): Promise<string> {
	const { local, source, migration, signal } = session;
	const began = performance.now();
	while ((await monitor.compare()) === null) {
		if (performance.now() - began > COMPARE_MILLISECONDS_MAX) {
			return `the hashes could not be compared for ${COMPARE_MILLISECONDS_MAX} ms: etcd compacts too often, or only its leader responds`;
		}
		await local.until(() => false, COMPARE_RETRY_MILLISECONDS, signal);
	}
	await syncLeases(session, true);
	await syncAuth(session, true);
	await monitor.survey();
	const blockers = blockersOf(migration());
	if (blockers.length > 0) {
		return blockers.join('; ');
	}
	for (let check = 0; check < LAG_CHECKS_MAX; check++) {
		await Promise.all([syncLeases(session, false), syncCompaction(session)]);
		const { revision } = await source.head();
		if (await local.until(() => local.revision >= revision, LAG_MILLISECONDS_MAX, signal)) {
			return '';
		}
	}
	return `this cluster is more than ${LAG_MILLISECONDS_MAX} ms behind etcd`;
}

/** Returns the source's final revision, once the store equals the source. */
async function fenceAndCatchUp(session: Session, fenceId: string): Promise<number> {
	const { source } = session;
	await raiseFence(source, fenceId);
	const copy = async (): Promise<number> => {
		const { revision } = await source.head();
		await reach(session, revision, PAUSE_MILLISECONDS_MAX);
		await Promise.all([syncLeases(session, false), syncCompaction(session)]);
		return revision;
	};
	const [revision, alarms, auth] = await Promise.all([copy(), clearFences(session), compareAuth(session, true)]);
	// Another alarm may be the fence of a second migration from the same source.
	if (alarms.others.length > 0 || !alarms.isFenced) {
		throw new Error(alarms.others.join('; ') || "etcd's CORRUPT alarm was disarmed during the cutover");
	}
	if (auth === 'different') {
		throw new Error("etcd's users or roles changed during the cutover");
	}
	return revision;
}
