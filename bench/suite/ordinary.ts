/** The leader's latency at the load of most clusters: soon after the start, and once V8 has optimized the request paths. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Command } from '../../test/support/loads/driver.ts';
import type { Figure } from '../harness/sample.ts';
import { type Case, RUNS, type Step } from '../runner/case.ts';
import { guarding, inOrder, KEYS, requests } from '../runner/steps.ts';
import { COMPARED, RELEASES } from '../runner/systems.ts';
import { RUNS_MIN } from './regressions.ts';

interface Request {
	readonly command: Command;
	readonly figures: readonly Figure[];
}

const PUBLISHED_REQUESTS: Readonly<Record<string, Request>> = {
	put: { command: { mode: 'put' }, figures: ['writeP50', 'cpu'] },
	get: { command: { mode: 'get' }, figures: ['getP50', 'cpu'] },
};
const V3_REQUESTS: Readonly<Record<string, Request>> = {
	...PUBLISHED_REQUESTS,
	txn: { command: { mode: 'txn', watchers: 1 }, figures: ['writeP50', 'eventP50', 'cpu'] },
};
const V2_REQUESTS: Readonly<Record<string, Request>> = { set: { command: { mode: 'v2-set' }, figures: ['writeP50', 'cpu'] } };

const AGE_MILLISECONDS = 15_000;
const FRESH = { rate: 10, seconds: 5 };
const WARM = { rate: 100, seconds: 3 };
/** With few clients, each write passes through the whole path alone, as it does in the measured steps. */
const WARM_UP = { clients: 2, seconds: 12 };

export function ordinaryCases(): Readonly<Record<string, Case>> {
	const v3 = ordinaryCase('etcd', V3_REQUESTS);
	const v2 = ordinaryCase('etcd-3.4', V2_REQUESTS);
	return { ordinary: v3, 'ordinary-tls': { ...v3, hasTls: true }, 'ordinary-v2': v2, 'ordinary-v2-tls': { ...v2, hasTls: true } };
}

/** The part that the README and the performance page show. */
export function publishedOrdinaryCase(): Case {
	return { ...ordinaryCase('etcd', PUBLISHED_REQUESTS), systems: COMPARED, runs: RUNS };
}

function ordinaryCase(etcd: string, kinds: Readonly<Record<string, Request>>): Case {
	const steps: Record<string, Step> = {};
	for (const [name, request] of Object.entries(kinds)) {
		steps[`fresh-${name}`] = paced(request, FRESH);
	}
	for (const [name, request] of Object.entries(kinds)) {
		const warmUp = requests('leader', { ...request.command, clients: WARM_UP.clients }, WARM_UP.seconds);
		steps[`warm-${name}`] = async (session, scale) => {
			await inOrder(warmUp, () => session.settle())(session, scale);
			return paced(request, WARM)(session, scale);
		};
	}
	const prepare: Step<unknown> = ({ driver }, scale) => Promise.all([driver.run({ mode: 'fill', ...KEYS }), pause(AGE_MILLISECONDS * scale)]);
	return { systems: [etcd, ...RELEASES], runs: RUNS_MIN, members: 3, isFresh: true, isSequence: true, prepare, steps };
}

function paced({ command, figures }: Request, { rate, seconds }: typeof FRESH): Step {
	return guarding(figures, requests('leader', { ...command, rate }, seconds));
}
