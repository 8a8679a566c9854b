/** Connects the observers of calls (slow calls, tracing, busy prefixes and write latency) and the /debug/ routes to an API worker. */

import { randomBytes } from 'node:crypto';
import { QUORATE_VERSION } from '../../base/version.ts';
import { setLogLevel } from '../../runtime/logging/json-logger.ts';
import { processClock } from '../../runtime/process-clock.ts';
import { describeProcess } from '../../runtime/process-metrics.ts';
import { requestProfile } from '../../runtime/threads/thread-profiler.ts';
import type { MeteredMethod } from '../grpc/call-metrics.ts';
import { logLevelRoute } from '../http/log-level-route.ts';
import { pprofRoute } from '../http/pprof-route.ts';
import { slowRoute } from '../http/slow-route.ts';
import { varsRoute } from '../http/vars-route.ts';
import type { ApiContext } from '../wiring.ts';
import { repeat } from '../wiring.ts';
import { BusyPrefixes } from './busy-prefixes.ts';
import { mergeSlowLists, SlowCalls } from './slow-calls.ts';
import { traceCalls } from './traced-calls.ts';
import { WriteMeter } from './write-meter.ts';

export async function openDiagnostics(context: ApiContext) {
	const { config, self, workerId, worker, workers, logger, executor, outbox, closed } = context;
	const ports = { stages: worker.stages, logger, clock: processClock, wallClock: () => Date.now() };
	const randomHex = (bytes: number): string => randomBytes(bytes).toString('hex');
	const slow = new SlowCalls({ warningMilliseconds: config.warningUnaryRequestDuration }, { ...ports, randomHex });
	const busy = new BusyPrefixes();
	const writes = new WriteMeter((totals) => {
		if (!closed.aborted) {
			executor.run(() => outbox.post('peer', { kind: 'writes_measured', ...totals }));
		}
	});
	repeat(context, () => {
		slow.tick();
		busy.tick();
	});
	const lists = workers.query('slow calls', () => slow.lists());
	// The OpenTelemetry packages are loaded only if tracing is enabled.
	const traces = config.tracing && (await import('../tracing/open-telemetry.ts')).openTraces(config.tracing, { version: QUORATE_VERSION, logger });
	const isLeader = () => worker.leaderView.role === 'leader';
	const vars = varsRoute({ memberId: self.memberId, describe: describeProcess, queryStatus: (done) => worker.queryStatus(done), isLeader });
	const profiles = config.enablePprof ? [pprofRoute(requestProfile)] : [];
	return {
		routes: [slowRoute(workerId, () => lists().then(mergeSlowLists)), vars, logLevelRoute(setLogLevel), ...profiles],
		writes,
		activity: () => ({ slow: slow.lists(), prefixes: [busy.counts()] }),
		watch: (methods: readonly MeteredMethod[]): void => {
			slow.watch(methods);
			if (traces !== null) {
				traceCalls(methods, { ...ports, traces });
			}
			busy.watch(methods);
			writes.watch(methods);
		},
		close: () => new Promise<void>((closed) => (traces === null ? closed() : traces.close(closed))),
	};
}
