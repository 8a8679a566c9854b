/**
 * GET /debug/slow (not in etcd): the slowest requests of the last minute and hour on all API workers, as JSON. The output reveals keys and
 * clients, so the route requires root while auth is enabled. The `lane` field is the ID of the API worker that responded.
 */
import type { SlowLists } from '../../protocol/interfaces/dashboard-state.ts';
import { type HttpRoute, methodRoute, sendJson } from './router.ts';

export function slowRoute(workerId: number, lists: () => Promise<SlowLists>): HttpRoute {
	return methodRoute('GET', '/debug/slow', (_request, response) => {
		void lists().then((slow) => sendJson(response, 200, JSON.stringify({ lane: workerId, ...slow })));
	});
}
