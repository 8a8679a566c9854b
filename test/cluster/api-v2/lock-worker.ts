/**
 * A client of the v2 lock or leader module that runs as a separate process, so that the test can kill, pause and disconnect it. It acquires the lock,
 * holds it for a while with renewals, prints until when it may assume that it holds it, and then releases it or lets it expire.
 *
 *   node lock-worker.ts NAME lock|leader URL      prints lines of JSON (WorkerLine)
 */
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';

/** Times are Unix milliseconds, from the clock that all processes on the machine share. */
export type WorkerLine =
	/** A renewal succeeded. The lock is held from `from`, and does not expire before `until`. */
	| { readonly kind: 'held'; readonly index: number; readonly from: number; readonly until: number }
	/** The lock is about to be released. The worker no longer assumes that it holds it. */
	| { readonly kind: 'left'; readonly index: number; readonly at: number };

const TTL_SECONDS = 1;
const HOLD_MILLISECONDS = 300;
const RENEW_MILLISECONDS = 100;
const TIMEOUT_MILLISECONDS = 5_000;
const BACKOFF_MILLISECONDS = 50;
const LOCK = 'shared';

const [name = '', module = 'lock', url = ''] = process.argv.slice(2);
const ttl = String(TTL_SECONDS);

function report(line: WorkerLine): void {
	process.stdout.write(`${JSON.stringify(line)}\n`);
}

/** Returns the response body, or null if the request was rejected or its outcome is unknown. */
async function send(method: string, path: string, parameters: Readonly<Record<string, string>>): Promise<string | null> {
	try {
		const target = `${url}/mod/v2/${path}/${LOCK}?${new URLSearchParams(parameters)}`;
		// Avoids fetch(), which would double the startup time of this frequently restarted process.
		const sent = request(target, { method, signal: AbortSignal.timeout(TIMEOUT_MILLISECONDS) });
		// Also ignore errors that arrive after the response headers.
		sent.on('error', () => {});
		sent.end();
		const [response] = (await once(sent, 'response')) as [IncomingMessage];
		const body = await text(response);
		return response.statusCode === 200 ? body : null;
	} catch {
		return null;
	}
}

/** Acquires the lock. Returns its index, or null on failure. */
async function acquire(value: string): Promise<number | null> {
	const response = await (module === 'lock' ? send('POST', 'lock', { ttl, value }) : send('PUT', 'leader', { ttl, name: value }));
	return response === null || !/^[0-9]+$/.test(response) ? null : Number(response);
}

async function renew(index: number): Promise<boolean> {
	const sentAt = Date.now();
	const response = await send('PUT', 'lock', { ttl, index: String(index) });
	if (response !== null) {
		report({ kind: 'held', index, from: Date.now(), until: sentAt + TTL_SECONDS * 1_000 });
	}
	return response !== null;
}

async function hold(index: number): Promise<boolean> {
	const end = Date.now() + HOLD_MILLISECONDS;
	let isHeld = await renew(index);
	while (isHeld && Date.now() < end) {
		await delay(RENEW_MILLISECONDS);
		isHeld = await renew(index);
	}
	return isHeld;
}

for (let round = 0; ; round++) {
	const index = await acquire(`${name}-${round}`);
	const forgets = round % 4 === 3;
	if (index !== null && (await hold(index)) && !forgets) {
		report({ kind: 'left', index, at: Date.now() });
		await send('DELETE', 'lock', { index: String(index) });
	} else {
		await delay(BACKOFF_MILLISECONDS);
	}
}
