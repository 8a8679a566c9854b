/**
 * Branded number types. All are safe integers at run time. The brand prevents mistakes such as passing a term as an index. The `toX` functions
 * validate external input, for example in decoders. Code that computes a branded value casts the result with `as`.
 */
import { assert } from './assert.ts';

declare const brand: unique symbol;
type Brand<T, Name extends string> = T & { readonly [brand]: Name };

/** A position in the Raft log, starting at 1. 0 means "before the first entry". */
export type Index = Brand<number, 'Index'>;
/** A Raft term, starting at 1. 0 means "no term yet". */
export type Term = Brand<number, 'Term'>;
/** A revision of the v3 keyspace. The empty store is at 1, and the first write creates 2. */
export type Revision = Brand<number, 'Revision'>;
/**
 * A small number that identifies a member within Raft. The store assigns a slot when a member is added. Slots are replicated and never reused. They
 * start at 1, and 0 means "no member". The store's member table maps each slot to the 64-bit member ID that clients see.
 */
export type Slot = Brand<number, 'Slot'>;
/** Identifies a request within one run of the process: workerId * 2^40 + counter. The response is routed to the API worker with that workerId. */
export type RequestId = Brand<number, 'RequestId'>;

export const NO_MEMBER = 0 as Slot;

const REQUESTS_PER_WORKER = 2 ** 40;

function natural(value: number, what: string): number {
	assert(Number.isSafeInteger(value) && value >= 0, () => `${what} is not a natural number: ${value}`);
	return value;
}

export function toIndex(value: number): Index {
	return natural(value, 'index') as Index;
}

export function toTerm(value: number): Term {
	return natural(value, 'term') as Term;
}

export function toSlot(value: number): Slot {
	return natural(value, 'slot') as Slot;
}

export function toRequestId(workerId: number, counter: number): RequestId {
	assert(workerId >= 0 && workerId < 4096, () => `worker ID out of range: ${workerId}`);
	assert(counter >= 0 && counter < REQUESTS_PER_WORKER, () => `request counter out of range: ${counter}`);
	return (workerId * REQUESTS_PER_WORKER + counter) as RequestId;
}

/** The worker ID for requests that the store issues itself: leader-only commands and ReadIndex rounds. */
export const STORE_WORKER_ID = 4095;

/** The worker ID for commands that the Raft actor proposes itself, such as a new election timeout. These commands get no response. */
export const RAFT_WORKER_ID = 4094;

/** Flag bit in the request counter. It marks a write whose response needs no store read, and so can be sent before the LMDB commit. */
const EARLY_ACK = 2 ** 39;

/** `counter` must be below 2^39. */
export function toEarlyAckRequestId(workerId: number, counter: number): RequestId {
	assert(counter < EARLY_ACK, () => `request counter out of range: ${counter}`);
	return toRequestId(workerId, EARLY_ACK + counter);
}

export function isEarlyAck(requestId: RequestId): boolean {
	return requestId % REQUESTS_PER_WORKER >= EARLY_ACK;
}

export function workerIdOf(requestId: RequestId): number {
	return Math.floor(requestId / REQUESTS_PER_WORKER);
}
