/** A raw Watch stream on @grpc/grpc-js. Tests send and receive individual messages, without the logic of a client library. */
import { type Client, type ClientDuplexStream, Metadata } from '@grpc/grpc-js';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';

export type WatchRequestFields = Parameters<typeof pb.WatchRequest.encode>[0];
export type DecodedWatchResponse = ReturnType<typeof pb.WatchResponse.decode>;

export interface StreamEnd {
	readonly status: number;
	readonly message: string;
}

const identity = (bytes: Buffer): Buffer => bytes;

export class WatchStreamClient {
	readonly ended: Promise<StreamEnd>;
	readonly #call: ClientDuplexStream<Buffer, Buffer>;
	readonly #arrived: DecodedWatchResponse[] = [];
	readonly #waiting: ((response: DecodedWatchResponse | StreamEnd) => void)[] = [];
	#end: StreamEnd | null = null;

	constructor(client: Client, headers: Readonly<Record<string, string>> = {}, path = '/etcdserverpb.Watch/Watch') {
		const metadata = new Metadata();
		for (const [name, value] of Object.entries(headers)) {
			metadata.set(name, value);
		}
		this.#call = client.makeBidiStreamRequest(path, identity, identity, metadata);
		this.#call.on('data', (bytes: Buffer) => this.#onResponse(pb.WatchResponse.decode(bytes)));
		// The 'status' event reports the same error, with more detail.
		this.#call.on('error', () => {});
		this.ended = new Promise((resolve) => {
			this.#call.on('status', ({ code, details }) => {
				this.#end = { status: code, message: details };
				for (const waiter of this.#waiting.splice(0)) {
					waiter(this.#end);
				}
				resolve(this.#end);
			});
		});
	}

	send(fields: WatchRequestFields): void {
		this.sendBytes(pb.WatchRequest.encode(fields).finish());
	}

	sendBytes(bytes: Uint8Array): void {
		this.#call.write(Buffer.from(bytes));
	}

	create(request: Parameters<typeof pb.WatchCreateRequest.encode>[0]): void {
		this.send({ create_request: request });
	}

	/** Closes the sending side of the stream. */
	halfClose(): void {
		this.#call.end();
	}

	cancel(): void {
		this.#call.cancel();
	}

	/** Stops reading until `resume` is called. */
	pause(): void {
		this.#call.pause();
	}

	resume(): void {
		this.#call.resume();
	}

	/** Returns the next response. Throws if the stream has ended. */
	async next(): Promise<DecodedWatchResponse> {
		const first = this.#arrived.shift() ?? this.#end;
		const response = first ?? (await new Promise<DecodedWatchResponse | StreamEnd>((resolve) => this.#waiting.push(resolve)));
		if ('status' in response) {
			throw new Error(`the watch stream ended with ${response.status} ${response.message}`);
		}
		return response;
	}

	#onResponse(response: DecodedWatchResponse): void {
		const waiter = this.#waiting.shift();
		if (waiter === undefined) {
			this.#arrived.push(response);
		} else {
			waiter(response);
		}
	}
}
