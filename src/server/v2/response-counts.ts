/** Counts the responses to requests for v2 keys, so that failing v2 requests raise an alert as failing gRPC requests do. */
import { counter, type Metric } from '../../base/metric.ts';
import type { HttpRoute } from '../http/router.ts';

const KEYS = '/v2/keys';
const SERVER_ERROR_MIN = 500;

export class V2ResponseCounts {
	readonly #counts = { served: 0, failed: 0 };

	/** Returns the route with counting added. A missing key or a failed comparison is a served request. */
	counted({ path, handle }: HttpRoute): HttpRoute {
		const counts = this.#counts;
		return {
			path,
			handle: (request, response, identity) => {
				if (request.url?.startsWith(KEYS)) {
					response.on('finish', () => {
						counts[response.statusCode >= SERVER_ERROR_MIN ? 'failed' : 'served'] += 1;
					});
				}
				handle(request, response, identity);
			},
		};
	}

	metrics(): readonly Metric[] {
		const values = Object.entries(this.#counts).map(([outcome, value]) => ({ labels: { outcome }, value }));
		return [counter('quorate_v2_responses_total', 'Responses to requests for v2 keys, by outcome: failed (status 5xx) or served.', values)];
	}
}
