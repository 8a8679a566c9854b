/** Connects the v2 API to an API worker. */

import { requestMillisecondsOf } from '../../config/ticks.ts';
import { fairQueue } from '../../runtime/scheduling/fair-queue.ts';
import { ExposureWarning } from '../auth/v2-exposure.ts';
import type { ApiContext } from '../wiring.ts';
import { repeat } from '../wiring.ts';
import type { V2RoutesPorts } from './routes.ts';
import { v2Routes } from './routes.ts';

export function openV2({ config, worker, workers, readers }: ApiContext, ports: Pick<V2RoutesPorts, 'changes' | 'account' | 'loadOf'>) {
	const { namesByCertificate, v2AnonymousAccess: anonymousAccess } = config.auth;
	const sizes = () => ({ ...readers.sizes(), v2Bytes: readers.v2Bytes() });
	const quota = { quotaBytes: config.quotaBackendBytes, apiWorkers: config.apiLanes, sizes };
	const options = {
		maxRequestBytes: config.maxRequestBytes,
		writeRouting: config.v2WriteRouting,
		tickMilliseconds: config.heartbeatInterval,
		requestMilliseconds: requestMillisecondsOf(config),
		namesByCertificate,
		anonymousAccess,
	};
	return v2Routes({ ...ports, worker, workers, later: fairQueue.later, quota }, options);
}

export function watchV2Exposure(context: ApiContext): void {
	if (context.config.enableV2 && context.config.auth.v2AnonymousAccess) {
		const warning = new ExposureWarning(context.worker, context.logger);
		repeat(context, () => warning.check());
	}
}
