/** The HTTP handlers of the etcd 0.4 lock module, and of the leader module, which is a lock whose value is the leader's name. */
import { CODES } from '../../../base/error-codes.ts';
import type { V2Failure } from '../../../state/v2/event.ts';
import type { V2Response } from '../../../state/v2/response-codec.ts';
import { sendText } from '../../http/router.ts';
import type { WriteRouting } from '../auth/authorizer.ts';
import { forResponse, send, sendKeyError, sendRaftError, TEXT_TYPE } from '../reply.ts';
import { acceptOrRedirect, type Routed } from '../write-routing.ts';
import { Acquisition } from './acquisition.ts';
import { type ChangeCallback, findByValue, type LockEntry, type LockQueue, type QueueView } from './lock-queue.ts';

const INDEX = /^[0-9]{1,20}$/;
/** A timeout that is absent or negative means that the request waits indefinitely, as in etcd 0.4. */
const NO_TIMEOUT = /^(-[0-9]+)?$/;

/** A request to the lock or leader module, and helpers for its response. Errors are those of etcd 0.4, in the v2 error format. */
export interface ModuleCall extends Routed {
	readonly routing: () => WriteRouting;
	readonly queue: LockQueue;
	/** The parameters, as byte strings. */
	readonly values: ReadonlyMap<string, string>;
}

/** Ten digits of seconds cover about 300 years. */
const INTEGER = /^\+?[0-9]{1,10}$/;

/** POST: waits for the lock and responds with its index. If the client disconnects, its entry is removed from the queue. */
export function acquire(call: ModuleCall): void {
	const { values, worker, response } = call;
	const timeoutText = values.get('timeout') ?? '';
	const timeoutSeconds = readSeconds(timeoutText);
	const ttlSeconds = readSeconds(values.get('ttl') ?? '');
	if (timeoutSeconds === null && !NO_TIMEOUT.test(timeoutText)) {
		sendKeyError(call, { error: 'timeout_not_a_number', cause: 'Acquire' });
	} else if (ttlSeconds === null) {
		sendKeyError(call, { error: 'ttl_not_a_number', cause: 'Acquire' });
	} else if (acceptOrRedirect(call, call.routing, () => acquire(call))) {
		const value = Buffer.from(values.get('value') ?? '', 'latin1');
		const acquisition = new Acquisition(worker, call.queue, { value, ttlSeconds, timeoutSeconds }, (end) => {
			if (end.kind === 'won') {
				sendModuleText(call, String(end.index), end.at);
			} else if (end.kind === 'refused') {
				sendRaftError(call, end.code);
			} else if (end.kind === 'store_error') {
				sendChangeResult(call, 0, end.response);
			} else {
				sendText(response, 500, 'failed to acquire lock\n', { 'X-Etcd-Cluster-Id': call.clusterId });
			}
		});
		response.once('close', () => acquisition.abandon());
		acquisition.begin();
	}
}

/** PUT: resets an entry's TTL. */
export function renew(call: ModuleCall): void {
	const ttlSeconds = readSeconds(call.values.get('ttl') ?? '');
	const index = call.values.get('index') ?? '';
	const value = call.values.get('value') ?? '';
	if (ttlSeconds === null) {
		sendKeyError(call, { error: 'ttl_not_a_number', cause: 'Renew' });
	} else if (index === '' && value === '') {
		sendKeyError(call, { error: 'index_or_value_required', cause: 'Renew' });
	} else if (acceptOrRedirect(call, call.routing, () => renew(call))) {
		withEntry(call, { index, value, cause: 'Renew' }, (path) => {
			if (index !== '' && value !== '') {
				call.queue.rewrite(path, Buffer.from(value, 'latin1'), ttlSeconds, responderFor(call));
			} else {
				call.queue.refresh(path, ttlSeconds, responderFor(call));
			}
		});
	}
}

/** DELETE: removes an entry, which passes the lock to the next waiter. */
export function release(call: ModuleCall): void {
	const index = call.values.get('index') ?? '';
	const value = call.values.get('value') ?? '';
	if (index === '' && value === '') {
		sendKeyError(call, { error: 'index_or_value_required', cause: 'Release' });
	} else if (index !== '' && value !== '') {
		sendKeyError(call, { error: 'index_and_value', cause: 'Release' });
	} else if (acceptOrRedirect(call, call.routing, () => release(call))) {
		withEntry(call, { index, value, cause: 'Release' }, (path) => call.queue.leave(path, 0, responderFor(call)));
	}
}

/** GET: responds with the holder's value, or its index with field=index. The body is empty if the lock is free. */
export function getHolder(call: ModuleCall): void {
	const field = call.values.get('field') || 'value';
	if (field !== 'value' && field !== 'index') {
		sendKeyError(call, { error: 'invalid_field', cause: 'Get' });
		return;
	}
	readQueue(call, (view) => {
		const [holder] = view.entries;
		if (holder === undefined) {
			sendModuleText(call, '', view.index);
		} else {
			sendModuleText(call, field === 'index' ? String(holder.index) : holder.value, view.index);
		}
	});
}

function responderFor(call: ModuleCall): ChangeCallback {
	return forResponse<ChangeCallback>(call.response, (code, result) => sendChangeResult(call, code, result));
}

interface EntrySelector {
	/** In decimal, with optional leading zeros. If empty, the entry is found by value. */
	readonly index: string;
	readonly value: string;
	readonly cause: string;
}

/** Finds the entry that the request names by index or by value. An index is not looked up here: the later write fails if the entry is missing. */
function withEntry(call: ModuleCall, { index, value, cause }: EntrySelector, work: (path: Uint8Array) => void): void {
	if (index !== '') {
		if (INDEX.test(index) && Number.isSafeInteger(Number(index))) {
			work(call.queue.pathOf(Number(index)));
		} else {
			sendKeyError(call, { error: 'key_not_found', cause });
		}
		return;
	}
	readQueue(call, (view) => {
		const entry: LockEntry | null = findByValue(view, Buffer.from(value, 'latin1'));
		if (entry === null) {
			sendKeyError(call, { error: 'key_not_found', cause });
		} else {
			work(entry.path);
		}
	});
}

/** Reads the queue linearizably, on any member. */
function readQueue(call: ModuleCall, work: (view: QueueView) => void): void {
	call.worker.awaitLinearizable((code) => {
		if (code !== CODES.ok.code) {
			sendRaftError(call, code);
			return;
		}
		const view = call.queue.read();
		if ('ok' in view) {
			sendTreeFailure(call, view);
		} else {
			work(view);
		}
	});
}

// ---- the leader module

/** PUT: responds once the candidate given by `name` is the leader. If the candidate is already the leader, its TTL is reset. */
export function campaign(call: ModuleCall): void {
	const name = call.values.get('name') ?? '';
	if (name === '') {
		sendKeyError(call, { error: 'name_required', cause: 'Set' });
	} else {
		acquire(withValues(call, { value: name, ttl: call.values.get('ttl') ?? '', timeout: call.values.get('timeout') ?? '' }));
	}
}

/** DELETE: the candidate in `name` resigns, or stops waiting. */
export function resign(call: ModuleCall): void {
	const name = call.values.get('name') ?? '';
	if (name === '') {
		sendKeyError(call, { error: 'name_required', cause: 'Delete' });
	} else {
		release(withValues(call, { value: name }));
	}
}

/** GET: responds with the leader's name. */
export function leaderName(call: ModuleCall): void {
	getHolder(withValues(call, {}));
}

function withValues(call: ModuleCall, values: Readonly<Record<string, string>>): ModuleCall {
	return { ...call, values: new Map(Object.entries(values)) };
}

/** `at` is the v2 index for the X-Etcd-Index header. */
function sendModuleText({ response, clusterId }: ModuleCall, text: string | Uint8Array, at: number): void {
	send(response, 200, { 'Content-Type': TEXT_TYPE, 'X-Etcd-Cluster-Id': clusterId, 'X-Etcd-Index': String(at) }, text);
}

function sendTreeFailure(call: ModuleCall, { error, cause, index }: V2Failure): void {
	sendKeyError(call, { error, cause: Buffer.from(cause).toString('latin1'), index });
}

/** Sends the outcome of a write: an empty body on success, or the v2 store's error unchanged. */
function sendChangeResult(call: ModuleCall, code: number, result: V2Response | null): void {
	if (result === null) {
		sendRaftError(call, code);
	} else if (result.status < 400) {
		sendModuleText(call, '', result.index);
	} else {
		const headers = { 'Content-Type': 'application/json', 'X-Etcd-Cluster-Id': call.clusterId, 'X-Etcd-Index': String(result.index) };
		send(call.response, result.status, headers, result.body);
	}
}

/** Parses whole seconds. Returns null if the text is invalid. */
function readSeconds(text: string): number | null {
	return INTEGER.test(text) ? Number(text) : null;
}
