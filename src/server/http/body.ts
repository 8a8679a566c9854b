/** Reads a request body up to a size limit, and discards any excess. */

import type { IncomingMessage } from 'node:http';
import { CODES, GRPC } from '../../base/error-codes.ts';
import { SMALL_REQUEST_BYTES_MAX } from '../../base/limits.ts';
import { collectIfDue } from '../../runtime/garbage.ts';
import { bodySource, inputOf } from './request-input.ts';
import { sendJson } from './router.ts';

const { text } = CODES.too_many_requests;
const REFUSAL = JSON.stringify({ error: text, code: GRPC.resourceExhausted, message: text });

/**
 * Calls `done` with the body, or with null as soon as the body exceeds `bytesMax`. `done` is not called if the client disconnects first. The
 * connection is not reset after an oversized body, because a client that is still writing would miss the response. If too many requests wait
 * for the input pool, the response is status 429, and `done` is not called. Nor is it called if the caller of a large body is refused.
 */
export function readBody(request: IncomingMessage, bytesMax: number, done: (body: Buffer | null) => void): void {
	const input = inputOf(request);
	const declaredBytes = Number(request.headers['content-length'] ?? 0);
	const isKept = declaredBytes <= bytesMax;
	const chunks: Buffer[] = [];
	let bytes = 0;
	// The listeners stay attached, because removing them is slow.
	let isStopped = false;
	const stop = (): void => {
		isStopped = true;
		chunks.length = 0;
	};
	const abandon = (): void => {
		stop();
		input?.release();
	};
	// The body is discarded before the response, which may close the connection.
	const refused = (respond: () => void): void => {
		stop();
		request.on('data', (chunk: Buffer) => input?.received(chunk.length)).once('end', respond);
	};
	const reserve = (size: number): void => {
		if (input?.reserve(size, bodySource(request), refused) === false) {
			abandon();
			sendJson(input.response, 429, REFUSAL);
		}
	};
	const receive = (chunk: Buffer): void => {
		// Hundreds of uploads can be read before the next timer runs, and refused ones leave garbage too.
		collectIfDue();
		if (isStopped) {
			return;
		}
		if (isKept) {
			chunks.push(chunk);
		}
		bytes += chunk.length;
		input?.received(chunk.length);
		if (bytes > bytesMax) {
			abandon();
			done(null);
		} else if (declaredBytes === 0 && bytes > SMALL_REQUEST_BYTES_MAX) {
			reserve(bytesMax);
		}
	};
	const end = (): void => {
		if (isStopped) {
			return;
		}
		const body = chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks, bytes);
		stop();
		input?.execute(bytes);
		done(body);
	};
	request.on('end', end).on('error', abandon);
	request.on('close', () => isStopped || abandon());
	if (isKept && declaredBytes > SMALL_REQUEST_BYTES_MAX) {
		// Paused first, because a data listener would start the flow and with it resume the socket.
		request.pause().on('data', receive);
		reserve(declaredBytes);
	} else {
		request.on('data', receive);
	}
	if (input?.isWaiting !== true) {
		request.resume();
	}
}

/** Like `readBody`, for the v2 parsers, which take byte strings with one character per byte. */
export function readByteString(request: IncomingMessage, bytesMax: number, done: (body: string | null) => void): void {
	readBody(request, bytesMax, (body) => done(body === null ? null : body.toString('latin1')));
}
