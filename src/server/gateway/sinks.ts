/** Sinks write a gateway call's responses to HTTP, as a single body or as one line per message. */
import type { ServerResponse } from 'node:http';
import { GRPC } from '../../base/error-codes.ts';
import { ChunkWriter } from './chunk-writer.ts';
import { type Failure, failureBody, failureHeaders, failureLine, httpStatusOf } from './failures.ts';

export interface Sink {
	/** Writes one response message, which is passed both as JSON and as protobuf bytes. Returns false to signal backpressure. */
	message(json: string, bytes: Uint8Array): boolean;
	/** Ends the response. The sink must not be used afterwards. */
	end(failure: Failure): void;
	/** Announces the total size of the next message's parts, so that they form one HTTP chunk or WebSocket frame. Omitted if the framing is irrelevant. */
	announce?(bytes: number): void;
	/** Writes a part of a large message. Returns false to signal backpressure. */
	part(text: string, isLast: boolean): boolean;
	/** Surrounds a message that is written in parts. If omitted, the messages of a stream are wrapped in `{"result":...}`. */
	readonly envelope?: Envelope;
	/** Closes the connection without ending the response, so that the client cannot take it for complete. */
	destroy(): void;
}

/** The text around the JSON of one message. */
export interface Envelope {
	readonly before: string;
	/** `outline` is the message with only the last element of each repeated field. */
	after(outline: Uint8Array): string;
}

export const JSON_TYPE: Readonly<Record<string, string>> = { 'Content-Type': 'application/json', 'X-Content-Type-Options': 'nosniff' };
const GRPC_HEADERS = { 'Grpc-Metadata-Content-Type': 'application/grpc' };

/** Writes a single message as the response body. */
export class BodySink implements Sink {
	readonly #response: ServerResponse;

	constructor(response: ServerResponse) {
		this.#response = response;
	}

	message(json: string): boolean {
		if (!this.#response.headersSent) {
			this.#response.writeHead(200, { ...JSON_TYPE, ...GRPC_HEADERS, 'Content-Length': Buffer.byteLength(json) }).end(json);
		}
		return true;
	}

	part(text: string, isLast: boolean): boolean {
		if (!this.#response.headersSent) {
			this.#response.writeHead(200, { ...JSON_TYPE, ...GRPC_HEADERS });
		}
		const isWritable = this.#response.write(text);
		if (isLast) {
			this.#response.end();
		}
		return isWritable;
	}

	destroy(): void {
		this.#response.destroy();
	}

	end(failure: Failure): void {
		if (failure.status === GRPC.ok) {
			this.#response.end();
		} else if (!this.#response.headersSent) {
			sendFailure(this.#response, httpStatusOf(failure.status), failure);
		} else if (!this.#response.writableEnded) {
			this.#response.destroy();
		}
	}
}

/** Writes one `{"result":...}` line per message, and a final `{"error":...}` line on failure. */
export class LinesSink implements Sink {
	readonly #response: ServerResponse;
	readonly #chunks: ChunkWriter;

	constructor(response: ServerResponse) {
		this.#response = response;
		this.#chunks = new ChunkWriter(response);
	}

	announce(bytes: number): void {
		this.#chunks.announce(bytes + '\n'.length);
	}

	message(json: string): boolean {
		return this.part(`{"result":${json}}`, true);
	}

	part(text: string, isLast: boolean): boolean {
		if (!this.#response.headersSent) {
			this.#response.writeHead(200, { ...JSON_TYPE, ...GRPC_HEADERS });
		}
		return this.#chunks.write(isLast ? `${text}\n` : text, isLast);
	}

	destroy(): void {
		this.#response.destroy();
	}

	end(failure: Failure): void {
		if (!this.#response.headersSent) {
			this.#response.writeHead(httpStatusOf(failure.status), { ...JSON_TYPE, ...failureHeaders(failure) });
		}
		this.#response.end(failure.status === GRPC.ok ? '' : `${failureLine(failure)}\n`);
	}
}

export function sendFailure(response: ServerResponse, status: number, failure: Failure): void {
	const body = failureBody(failure);
	response.writeHead(status, { ...JSON_TYPE, ...failureHeaders(failure), 'Content-Length': Buffer.byteLength(body) }).end(body);
}
