/** Reads a request body up to a size limit, and discards any excess. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { CODES, GRPC } from '../../base/error-codes.ts';
import { collectIfDue } from '../../runtime/garbage.ts';
import { sendJson } from './router.ts';

/** Adds `bytes`, which may be negative, to the API worker's incomplete requests. Returns false if they then exceed the memory budget. */
export type ChangeArrivingBytes = (bytes: number) => boolean;

/** A smaller body is read even while other requests exhaust the budget. */
const UNREFUSED_BYTES = 16 * 2 ** 10;
const { text } = CODES.too_many_requests;
const REFUSAL = JSON.stringify({ error: text, code: GRPC.resourceExhausted, message: text });

const budgets = new WeakMap<IncomingMessage, { readonly response: ServerResponse; readonly change: ChangeArrivingBytes; held: number }>();

/** Makes `hold` count this request against a budget. If a body does not fit, `readBody` responds with status 429, and does not call `done`. */
export function budgetBody(response: ServerResponse, change: ChangeArrivingBytes): void {
	const { headers } = response.req;
	if (headers['transfer-encoding'] !== undefined || headers.upgrade !== undefined || Number(headers['content-length']) > UNREFUSED_BYTES) {
		budgets.set(response.req, { response, change, held: 0 });
	}
}

/** Sets the size of the request's incomplete input, which must finally be set to 0. Returns false if the request must be refused. */
export function hold(request: IncomingMessage, bytes: number): boolean {
	const budget = budgets.get(request);
	if (budget === undefined) {
		return true;
	}
	const more = bytes - budget.held;
	budget.held = bytes;
	return budget.change(more) || bytes <= UNREFUSED_BYTES;
}

/**
 * Calls `done` with the body, or with null as soon as the body exceeds `bytesMax`. `done` is not called if the client disconnects first. The
 * connection is not reset after an oversized body, because a client that is still writing would miss the response.
 */
export function readBody(request: IncomingMessage, bytesMax: number, done: (body: Buffer | null) => void): void {
	const budget = budgets.get(request);
	const chunks: Buffer[] = [];
	let bytes = 0;
	const stop = (): void => {
		request.off('data', receive).off('end', end);
		hold(request, 0);
		chunks.length = 0;
	};
	const receive = (chunk: Buffer): void => {
		chunks.push(chunk);
		bytes += chunk.length;
		if (bytes > bytesMax) {
			stop();
			done(null);
		} else if (budget !== undefined && !hold(request, bytes)) {
			stop();
			sendJson(budget.response, 429, REFUSAL);
		}
	};
	const end = (): void => {
		const body = chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks, bytes);
		stop();
		done(body);
	};
	// Hundreds of uploads can be read before the next timer runs, and refused ones leave garbage too.
	request.on('data', collectIfDue);
	request.on('data', receive).on('end', end).on('error', stop).on('close', stop);
}

/** Like `readBody`, for the v2 parsers, which take byte strings with one character per byte. */
export function readByteString(request: IncomingMessage, bytesMax: number, done: (body: string | null) => void): void {
	readBody(request, bytesMax, (body) => done(body === null ? null : body.toString('latin1')));
}
