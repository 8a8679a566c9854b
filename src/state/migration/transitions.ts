/**
 * The state machine of a migration. Every step is valid only in certain phases, so a delayed or repeated step has no effect.
 *
 *   loading <--> following <--> checking --> fencing --commit--> sealing --> switched --> done
 *                    ^                          |
 *                    +------- unfencing <-------+          before the commit: abort --> aborted, fail --> failed
 *
 * Invariant: at most one cluster accepts writes. This cluster does so only after `commit`, which the driver proposes once the source has acknowledged
 * the fence of the current attempt. That fence is removed only after `unfencing` was entered, from which the attempt cannot reach `commit`.
 */
import { unreachable } from '../../base/assert.ts';
import { isWritable, type Migration, NO_REPORT, type Phase } from './record.ts';
import type { DriverStep, Step } from './steps.ts';

/** The facts about the store on which transitions depend. */
export interface StoreFacts {
	readonly revision: number;
	readonly hasLeases: boolean;
}

const FENCES_MAX = 64;
const FOLLOWS: readonly Phase[] = ['following', 'checking', 'fencing', 'unfencing'];
const COPIES: readonly Phase[] = ['loading', ...FOLLOWS];
const UNFENCED: readonly Phase[] = ['loading', 'following', 'checking'];

const PHASES_OF: { readonly [Kind in DriverStep['kind']]: readonly Phase[] } = {
	load: UNFENCED,
	forget: ['loading'],
	loaded: ['loading'],
	records: COPIES,
	leases: COPIES,
	auth: COPIES,
	report: [...COPIES, 'switched'],
	fence: ['checking'],
	refuse: ['checking', 'fencing'],
	unfenced: ['unfencing'],
	commit: ['fencing'],
	switch: ['sealing'],
	finish: ['switched'],
	fail: UNFENCED,
};

/** Returns the state after the step, or the reason why the step is refused. Returns `before` itself if the step does not change it. */
export function transition(before: Migration | null, step: Step, store: StoreFacts): Migration | string {
	if (step.kind === 'start') {
		return start(before, step, store);
	}
	if (before === null) {
		return 'no migration was started';
	}
	const { phase } = before;
	switch (step.kind) {
		case 'cutover':
			return cutover(before, step.ignoresClients);
		case 'abort':
			return abort(before);
		case 'claim':
			return phase === 'done' || phase === 'aborted' || phase === 'failed'
				? `the migration is ${phase}`
				: { ...before, driver: step.driver, problem: step.problem };
		case 'compact':
			return FOLLOWS.includes(phase) ? before : `the migration is in the phase "${phase}"`;
		default:
			if (step.by !== before.driver) {
				return 'another driver has claimed the migration';
			}
			return PHASES_OF[step.kind].includes(phase) ? driven(before, step, store) : `the migration is in the phase "${phase}"`;
	}
}

/** For the same source, a repeated start replaces the endpoints and credentials, and resumes an aborted migration. */
function start(before: Migration | null, { id, source, discardsV2 }: Extract<Step, { kind: 'start' }>, store: StoreFacts): Migration | string {
	if (before !== null && !isWritable(before)) {
		if (before.phase === 'failed') {
			return `the previous migration has failed (${before.problem}): start with a new, empty cluster`;
		}
		if (before.source.clusterId !== source.clusterId) {
			return `this cluster has data of the etcd cluster ${before.source.clusterId}, but the source is ${source.clusterId}: start with a new, empty cluster`;
		}
		const resumed = before.phase === 'aborted' ? { phase: 'loading' as const, problem: '', report: NO_REPORT } : {};
		return { ...before, ...resumed, source, discardsV2, driver: '' };
	}
	if (before !== null || store.revision > 1 || store.hasLeases) {
		const content = before === null ? (store.revision > 1 ? `is at revision ${store.revision}` : 'has leases') : 'has completed a migration';
		return `the cluster must be new and empty, but it ${content}: use another cluster, or stop all members, delete their data directories, and start them again`;
	}
	const counters = { loads: 0, loadRevision: 0, attempt: 0 };
	return {
		id,
		phase: 'loading',
		source,
		discardsV2,
		driver: '',
		problem: '',
		...counters,
		ignoresClients: false,
		refusal: '',
		fences: [],
		isAborting: false,
		report: NO_REPORT,
	};
}

function cutover(before: Migration, ignoresClients: boolean): Migration | string {
	switch (before.phase) {
		case 'following':
			return { ...before, phase: 'checking', attempt: before.attempt + 1, ignoresClients, refusal: '' };
		case 'loading':
			return 'a snapshot of etcd is being loaded';
		case 'aborted':
			return 'the migration was aborted';
		case 'failed':
			return `the migration has failed: ${before.problem}`;
		default:
			return before;
	}
}

function abort(before: Migration): Migration | string {
	const { phase } = before;
	if (before.isAborting || phase === 'aborted' || phase === 'failed') {
		return before;
	}
	if (phase === 'fencing' || phase === 'unfencing' || (before.fences.length > 0 && FOLLOWS.includes(phase))) {
		// Voiding the claim makes the driver start over, so that it cannot end the rollback without knowing of the abort.
		return { ...before, phase: 'unfencing', driver: '', isAborting: true, refusal: 'the migration was aborted' };
	}
	return UNFENCED.includes(phase) ? { ...before, phase: 'aborted' } : 'the cutover has been committed: the way back is a restore of a snapshot';
}

function driven(before: Migration, step: DriverStep, { revision }: StoreFacts): Migration | string {
	switch (step.kind) {
		case 'load': {
			const refusal = before.phase === 'checking' ? 'a new snapshot of etcd had to be loaded' : before.refusal;
			return { ...before, phase: 'loading', loads: before.loads + 1, loadRevision: step.revision, problem: '', refusal };
		}
		case 'loaded':
			return { ...before, phase: 'following', report: { ...before.report, equalSince: 0 } };
		case 'records':
			return step.after === revision ? before : `the records follow revision ${step.after}, but the store is at ${revision}`;
		case 'forget':
		case 'leases':
		case 'auth':
			return before;
		case 'report':
			return { ...before, report: step.report, problem: '' };
		case 'fence':
			return { ...before, phase: 'fencing', fences: [...before.fences, step.fenceId].slice(-FENCES_MAX) };
		case 'refuse':
			return { ...before, phase: before.phase === 'fencing' ? 'unfencing' : 'following', refusal: step.reason };
		case 'unfenced':
			return { ...before, phase: before.isAborting ? 'aborted' : 'following', isAborting: false };
		case 'commit':
			return step.revision === revision
				? { ...before, phase: 'sealing' }
				: `etcd ended at revision ${step.revision}, but the store is at ${revision}`;
		case 'switch':
			return { ...before, phase: 'switched' };
		case 'finish':
			return { ...before, phase: 'done' };
		case 'fail':
			return { ...before, phase: 'failed', problem: step.reason };
		default:
			return unreachable(step);
	}
}
