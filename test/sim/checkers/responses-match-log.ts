/**
 * Checks client responses against the committed log. An acknowledged write is in the log exactly once, and its response matches its position there. A
 * rejected write is not in the log. A read returns a consistent view of one revision. This puts all operations into a single order, which must also
 * respect real time (linearizability, as in etcd's API guarantees).
 */
import { etcdserverpb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { kvOf, numberOf, type Operation, revisionOf, textOf } from '../history.ts';
import { verify } from '../verdict.ts';
import { formatKvs, formatResponse, Replay, type ReplayedCommand, select } from './replay.ts';
import type { Committed } from './state-machine-safety.ts';

/** An operation's position in revision order. */
interface Position {
	readonly operation: Operation;
	readonly revision: number;
	/** True if the operation created its revision, which no earlier operation can have seen. */
	readonly mutates: boolean;
}

export class ResponsesMatchLog {
	readonly replay: Replay;
	readonly #byBody = new Map<string, ReplayedCommand[]>();
	readonly #claimed = new Set<number>();
	checked = 0;

	constructor(committed: readonly Committed[]) {
		this.replay = new Replay(committed);
		for (const command of this.replay.commands) {
			const same = this.#byBody.get(command.body);
			if (same === undefined) {
				this.#byBody.set(command.body, [command]);
			} else {
				same.push(command);
			}
		}
	}

	check(operations: readonly Operation[]): void {
		const positions: Position[] = [];
		for (const operation of operations) {
			if (operation.outcome === 'ok') {
				this.checked++;
				const position = operation.method === 'Range' ? this.#checkRead(operation) : this.#checkWrite(operation);
				if (position !== null) {
					positions.push(position);
				}
			} else if (operation.outcome === 'refused') {
				this.#checkRefused(operation);
			}
		}
		checkRealTime(positions);
	}

	/** True if an operation with an unknown outcome is in the committed log. */
	hasHappened(operation: Operation): boolean {
		return (this.#byBody.get(textOf(operation.request)) ?? []).length > 0;
	}

	#checkWrite(operation: Operation): Position {
		const { id, member, method, request, response } = operation;
		const actual = formatResponse(method as 'Put', response as Uint8Array);
		const revision = revisionOf(operation);
		const candidates = (this.#byBody.get(textOf(request)) ?? []).filter(({ index, slot }) => slot === member && !this.#claimed.has(index));
		verify(
			candidates.length > 0,
			'acknowledged writes survive',
			() => `operation ${id} (${method} "${actual}") was acknowledged by member ${member} but is not in the log, or had to be rejected`,
		);
		const command = candidates.find((candidate) => candidate.response?.trim() === actual.trim() && candidate.revision === revision);
		verify(
			command !== undefined,
			'responses match the log',
			() =>
				`operation ${id}: member ${member} returned "${actual}" at revision ${revision}, expected ${candidates.map((one) => `"${one.response}" at revision ${one.revision}`).join(' or ')}`,
		);
		this.#claimed.add(command.index);
		return { operation, revision, mutates: command.mutates };
	}

	#checkRead(operation: Operation): Position | null {
		const request = etcdserverpb.RangeRequest.decode(operation.request);
		const { kvs, count } = etcdserverpb.RangeResponse.decode(operation.response as Uint8Array);
		const revision = revisionOf(operation);
		const at = numberOf(request.revision) > 0 ? numberOf(request.revision) : revision;
		const actual = formatKvs((kvs ?? []).map(kvOf));
		const state = this.replay.states[at];
		verify(
			state !== undefined && revision <= this.replay.revision,
			'responses match the log',
			() =>
				`operation ${operation.id}: read at revision ${at} with header revision ${revision}, but the log ends at revision ${this.replay.revision}`,
		);
		verify(
			this.replay.couldRead(operation.user, revision),
			'reads are authorized',
			() => `operation ${operation.id}: user "${operation.user}" read at revision ${revision} on member ${operation.member} without permission`,
		);
		const expected = select(state, request);
		verify(
			actual === formatKvs(expected) && numberOf(count) === expected.length,
			'responses match the log',
			() => `operation ${operation.id}: member ${operation.member} returned "${actual}" at revision ${at}, expected "${formatKvs(expected)}"`,
		);
		return operation.mayBeStale ? null : { operation, revision, mutates: false };
	}

	/** A rejected operation must never take effect. Only puts and transactions can be looked up in the log, because only their bodies are unique. */
	#checkRefused({ id, member, method, request, errorText }: Operation): void {
		if (method === 'Put' || method === 'Txn') {
			const found = (this.#byBody.get(textOf(request)) ?? []).find(({ slot, mutates }) => slot === member && mutates);
			verify(
				found === undefined,
				'refused means no effect',
				() => `operation ${id} was rejected ("${errorText}") but is committed as entry ${found?.index}`,
			);
		}
	}
}

/** An operation that completed before another one started must be ordered before it. */
function checkRealTime(positions: readonly Position[]): void {
	const byReturn = [...positions].sort((a, b) => a.operation.returned - b.operation.returned);
	const byCall = [...positions].sort((a, b) => a.operation.invoked - b.operation.invoked);
	let highest: Position | null = null;
	let at = 0;
	for (const position of byCall) {
		for (let done = byReturn[at]; done !== undefined && done.operation.returned < position.operation.invoked; done = byReturn[at]) {
			highest = highest === null || done.revision > highest.revision ? done : highest;
			at++;
		}
		const floor: number = highest?.revision ?? 0;
		const earlier = highest?.operation;
		verify(
			position.mutates ? position.revision > floor : position.revision >= floor,
			'real-time order',
			() =>
				`operation ${position.operation.id} on member ${position.operation.member} is at revision ${position.revision}, but operation ${earlier?.id} on member ${earlier?.member} completed at revision ${floor} before it started`,
		);
	}
}
