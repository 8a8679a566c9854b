/** GET /health, /livez, /readyz and /version, with etcd's parameters and response formats. The checks are in health-checks.ts. */

import { ETCD_API_VERSION, ETCD_CLUSTER_VERSION, ETCD_STORAGE_VERSION } from '../../base/version.ts';
import { type HealthChecks, PROBES, type ProbeName } from './health-checks.ts';
import { type HttpRoute, methodRoute, parametersOf, sendJson, sendText } from './router.ts';

const UNAVAILABLE = 503;

const VERSIONS = JSON.stringify({ etcdserver: ETCD_API_VERSION, etcdcluster: ETCD_CLUSTER_VERSION, storage: ETCD_STORAGE_VERSION });

/** GET /version: reports the etcd versions that this server is compatible with. */
export const versionRoute: HttpRoute = methodRoute('GET', '/version', (_request, response) => {
	sendJson(response, 200, VERSIONS);
});

/** Served on both the client port and the metrics port. */
export function healthRoutes(checks: HealthChecks): readonly HttpRoute[] {
	const probes = (Object.keys(PROBES) as ProbeName[]).flatMap((probe) => [
		probeRoute(checks, probe, null),
		...PROBES[probe].map((name) => probeRoute(checks, probe, name)),
	]);
	return [healthRoute(checks), ...probes];
}

function healthRoute(checks: HealthChecks): HttpRoute {
	return methodRoute('GET', '/health', (request, response) => {
		const parameters = parametersOf(request.url ?? '/');
		const query = { serializable: parameters.get('serializable') === 'true', excluded: new Set(parameters.getAll('exclude')) };
		checks.checkHealth(query, (reason) => {
			sendText(response, reason === '' ? 200 : UNAVAILABLE, JSON.stringify({ health: String(reason === ''), reason }));
		});
	});
}

/** `only` names the single check to run, as in /readyz/non_learner. If it is null, all checks run except those that the client excludes. */
function probeRoute(checks: HealthChecks, probe: ProbeName, only: string | null): HttpRoute {
	return methodRoute('GET', only === null ? `/${probe}` : `/${probe}/${only}`, (request, response) => {
		const parameters = parametersOf(request.url ?? '/');
		const excluded = new Set(only === null ? parameters.getAll('exclude') : []);
		const names = only === null ? PROBES[probe].filter((name) => !excluded.has(name)) : [only];
		checks.probe(probe, names, (results) => {
			const lines = results.map(({ name, failure }) => (failure === null ? `[+]${name} ok\n` : `[-]${name} failed: ${failure}\n`)).join('');
			if (results.some(({ failure }) => failure !== null)) {
				// Go's http.Error appends a newline.
				sendText(response, UNAVAILABLE, `${lines}\n`);
			} else {
				sendText(response, 200, `${parameters.has('verbose') ? lines : ''}ok\n`);
			}
		});
	});
}
