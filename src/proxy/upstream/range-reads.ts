/**
 * Sends Range calls to the cluster. A read has no effect, so it can be canceled and repeated. Most reads are sent once, and none more than three times:
 *
 *   1. At once, unless its client is throttled. If the throttle starts before the response begins, the read is *recalled* (canceled).
 *   2. Through the client's throttle (range-throttle.ts), if step 1 was skipped or recalled.
 *   3. After its memory is reserved, if it was deferred in step 1 or 2 (range-memory.ts).
 */
import { GRPC, RpcError } from '../../clients/library/rpc-error.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import type { UpstreamResponse } from './fast-link.ts';
import type { FastPath } from './fast-path.ts';
import type { RangeMemory } from './range-memory.ts';
import { RangeThrottle } from './range-throttle.ts';

type Send = () => Promise<UpstreamResponse>;

export class RangeReads {
	readonly #fastPath: FastPath;
	/** Keyed by the client's connection, from its first deferred read on. */
	readonly #throttles = new WeakMap<object, RangeThrottle>();

	constructor(fastPath: FastPath) {
		this.#fastPath = fastPath;
	}

	async read(call: RpcCall, memory: RangeMemory, send: Send): Promise<UpstreamResponse> {
		if (this.#throttles.get(call.connection)?.isActive !== true) {
			try {
				return await send();
			} catch (error) {
				if (memory.deferral === null && !memory.isRecalled) {
					throw error;
				}
			}
		}
		const throttle = this.#throttles.get(call.connection) ?? new RangeThrottle();
		this.#throttles.set(call.connection, throttle);
		const sendIfWanted: Send = () => (call.isOver ? Promise.reject(new RpcError(GRPC.cancelled, 'the call was canceled')) : send());
		let { deferral } = memory;
		if (deferral === null) {
			memory.isThrottled = true;
			await throttle.enter(call);
			try {
				return await sendIfWanted();
			} catch (error) {
				deferral = memory.deferral;
				if (deferral === null) {
					throw error;
				}
			} finally {
				throttle.leave(deferral === null && !call.isOver);
			}
		}
		if (throttle.countDeferral(deferral)) {
			this.#fastPath.recall(call.connection);
		}
		await deferral;
		if (memory.isPaced && !call.isOver) {
			await this.#fastPath.dedicate(call, memory.released());
		}
		return sendIfWanted();
	}
}
