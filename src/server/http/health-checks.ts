/** The health checks behind /health, /livez and /readyz, with their failure reasons and metrics. The routes are in health-route.ts. */

import { NO_MEMBER } from '../../base/brand.ts';
import { CODES, codeRow } from '../../base/error-codes.ts';
import { counter, gauge, type Labels, type Metric } from '../../base/metric.ts';
import type { ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import { ALARM, ALARM_NAMES, listAlarms } from '../../state/alarms/table.ts';
import { list } from '../../state/members/table.ts';
import { currentRevision } from '../../state/mvcc/store-state.ts';

/** Calls `done` exactly once, possibly synchronously, with null or the failure reason. */
type Check = (worker: ApiWorker, done: (failure: string | null) => void) => void;

export type ProbeName = 'livez' | 'readyz';

const CHECKS: Readonly<Record<string, Check>> = {
	data_corruption: ({ reader }, done) => {
		const isCorrupt = reader.read(listAlarms).some(({ kind }) => kind === ALARM.corrupt);
		done(isCorrupt ? 'alarm activated: CORRUPT' : null);
	},
	serializable_read: ({ reader }, done) => {
		// This check never reports a failure. An unreadable store ends the process (base/exit-codes.ts), and a stuck worker never responds.
		reader.read(currentRevision);
		done(null);
	},
	linearizable_read: (worker, done) => worker.awaitLinearizable((code) => done(code === CODES.ok.code ? null : textOf(code))),
	// A read replica passes, because this check exists to keep load balancers away from members that reject requests.
	non_learner: (worker, done) => done(isLearner(worker) && !worker.isReadReplica ? 'not supported for learner' : null),
};

/** The checks of each probe, in the order in which they run. A new learner knows its role only once `linearizable_read` has made it catch up. */
export const PROBES: Readonly<Record<ProbeName, readonly string[]>> = {
	livez: ['serializable_read'],
	readyz: ['data_corruption', 'serializable_read', 'linearizable_read', 'non_learner'],
};

export interface CheckResult {
	readonly name: string;
	readonly failure: string | null;
}

interface Tally {
	readonly labels: Labels;
	success: number;
	error: number;
	last: 0 | 1;
}

export class HealthChecks {
	readonly #worker: ApiWorker;
	readonly #keyWorker: ApiWorker;
	readonly #tallies = new Map<string, Tally>();
	#healthy = 0;
	#unhealthy = 0;

	/** /health reads through `keyWorker`, as clients do during a migration. /readyz does not, so that `quorate migrate` can still reach the member. */
	constructor(worker: ApiWorker, keyWorker: ApiWorker) {
		this.#worker = worker;
		this.#keyWorker = keyWorker;
	}

	/** Runs the /health check, ignoring the alarms in `excluded`. Passes "" or the failure reason to `done`. etcd clients match some reasons. */
	checkHealth(
		{ serializable, excluded }: { readonly serializable: boolean; readonly excluded: ReadonlySet<string> },
		done: (reason: string) => void,
	): void {
		const finish = (reason: string): void => {
			this.#healthy += reason === '' ? 1 : 0;
			this.#unhealthy += reason === '' ? 0 : 1;
			done(reason);
		};
		const { disk } = this.#worker;
		if (disk.isStalled) {
			finish('STORAGE STALLED');
			return;
		}
		const alarm = this.#worker.reader.read(listAlarms).find(({ kind }) => !excluded.has(ALARM_NAMES[kind]));
		if (alarm !== undefined) {
			finish(`ALARM ${ALARM_NAMES[alarm.kind]}`);
		} else if (disk.isShort && !excluded.has(ALARM_NAMES[ALARM.noSpace])) {
			finish('DISK NEARLY FULL');
		} else if (serializable) {
			this.#worker.reader.read(currentRevision);
			finish('');
		} else if (this.#worker.leaderView.leader === NO_MEMBER) {
			finish('RAFT NO LEADER');
		} else {
			this.#keyWorker.awaitLinearizable((code) => finish(code === CODES.ok.code ? '' : `RANGE ERROR:${textOf(code)}`));
		}
	}

	/** Runs a probe's checks one after the other, and calls `done` when all have finished. Unknown names are ignored. */
	probe(probe: ProbeName, names: readonly string[], done: (results: readonly CheckResult[]) => void): void {
		const failures = new Map<string, string | null>();
		const selected = names.filter((name) => PROBES[probe].includes(name));
		const run = ([name, ...rest]: readonly string[]): void => {
			if (name === undefined) {
				done(selected.map((each) => ({ name: each, failure: failures.get(each) ?? null })));
				return;
			}
			CHECKS[name]?.(this.#worker, (failure) => {
				this.#count(probe, name, failure === null);
				failures.set(name, failure);
				run(rest);
			});
		};
		run(PROBES[probe].filter((name) => selected.includes(name)));
	}

	metrics(): readonly Metric[] {
		const rows = [...this.#tallies.values()];
		return [
			counter('etcd_server_health_success', 'Successful /health checks.', this.#healthy),
			counter('etcd_server_health_failures', 'Failed /health checks.', this.#unhealthy),
			gauge(
				'etcd_server_healthcheck',
				'Latest result of each /livez and /readyz check: 1 if it passed, otherwise 0.',
				rows.map(({ labels, last }) => ({ labels, value: last })),
				'max',
			),
			counter(
				'etcd_server_healthchecks_total',
				'Number of /livez and /readyz checks, by result.',
				rows.flatMap(({ labels, success, error }) => [
					{ labels: { ...labels, status: 'success' }, value: success },
					{ labels: { ...labels, status: 'error' }, value: error },
				]),
			),
		];
	}

	#count(probe: ProbeName, name: string, isSuccess: boolean): void {
		const key = `${probe} ${name}`;
		const tally = this.#tallies.get(key) ?? { labels: { type: probe, name }, success: 0, error: 0, last: 0 };
		tally.success += isSuccess ? 1 : 0;
		tally.error += isSuccess ? 0 : 1;
		tally.last = isSuccess ? 1 : 0;
		this.#tallies.set(key, tally);
	}
}

/** Also reads the store, because a linearizable read can finish before the worker is notified of the member's role. */
function isLearner(worker: ApiWorker): boolean {
	return worker.isLearner || worker.reader.read(list).some(({ slot, learner }) => learner && slot === worker.selfSlot);
}

function textOf(code: number): string {
	return codeRow(code)?.text ?? CODES.timeout.text;
}
