/** GET /debug/facts: reports the member's state, machine and options to `quorate doctor`. Requires root while auth is enabled. */
import { type HttpRoute, methodRoute, sendJson, sendText } from './router.ts';

export function factsRoute(path: string, collectFacts: () => Promise<object>): HttpRoute {
	return methodRoute('GET', path, (_request, response) => {
		collectFacts().then(
			(facts) => sendJson(response, 200, JSON.stringify(facts)),
			(error: unknown) => sendText(response, 500, `${String(error)}\n`),
		);
	});
}
