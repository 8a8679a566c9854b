/** Streaming gRPC calls of simulated clients. A call is opened at an API worker and dies with its process. Unary requests are in client.ts. */

import type { RpcStream, RpcStreamEvents } from '../../src/protocol/interfaces/rpc-engine.ts';
import { withStreamedMessages } from '../support/clients/streamed-messages.ts';
import type { Process } from './process.ts';
import type { Timeline } from './timeline.ts';

export interface CallListener {
	/** Returns false to apply backpressure until `drained` is called. */
	message(bytes: Uint8Array): boolean;
	ended(status: number, errorText: string): void;
}

/** All methods do nothing once the call has ended. */
export interface OpenCall {
	send(bytes: Uint8Array): void;
	halfClose(): void;
	drained(): void;
	cancel(): void;
}

export function openCall(process: Process, timeline: Timeline, workerId: number, path: string, listener: CallListener): OpenCall {
	const { logins } = process.memberContext;
	let events: RpcStreamEvents | null = null;
	let isEnded = false;
	const run = (work: (events: RpcStreamEvents) => void): void =>
		process.onApiWorker(workerId, () => {
			if (!isEnded && events !== null) {
				work(events);
			}
		});
	process.onApiWorker(workerId, ({ rpc }, mailbox) => {
		const method = rpc.find(path);
		if (method === undefined || typeof method === 'string' || method.shape !== 'stream') {
			throw new Error(`no streaming method ${path}: ${method}`);
		}
		let isOpen = true;
		const released = (work: () => void): void => mailbox.whenReleased(() => timeline.after(DELIVERY_DELAY, work));
		const stream: Omit<RpcStream, 'sendStreamed'> = {
			metadata: logins.metadataOf('root'),
			connection: {},
			remoteAddress: '',
			certificateName: null,
			isBackedUp: false,
			send: (bytes) => {
				if (!isOpen || isEnded) {
					return true;
				}
				const copy = bytes.slice();
				released(() => {
					if (!isEnded && !listener.message(copy)) {
						isBackedUp = true;
					}
				});
				return !isBackedUp;
			},
			end: (status, errorText) => {
				if (isOpen) {
					isOpen = false;
					released(() => {
						if (!isEnded) {
							isEnded = true;
							logins.failed('root', errorText);
							listener.ended(status, errorText);
						}
					});
				}
			},
		};
		events = method.open(withStreamedMessages(stream, { drained: () => run((open) => open.drained()), canceled: () => events?.canceled() }));
	});
	let isBackedUp = false;
	return {
		send: (bytes) => run((open) => open.message(bytes)),
		halfClose: () => run((open) => open.halfClosed()),
		drained: () => {
			isBackedUp = false;
			run((open) => open.drained());
		},
		cancel: () => {
			run((open) => {
				isEnded = true;
				open.canceled();
			});
		},
	};
}

/** Delay from the member to its client, in microseconds. It is constant, so the messages of a call stay in order. */
const DELIVERY_DELAY = 100;
