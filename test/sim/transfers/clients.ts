/** The clients that transfer large messages. Each has one connection at a time, and an address of its own. */
import { CODES } from '../../../src/base/error-codes.ts';
import type { Dice } from '../dice.ts';
import { MILLISECOND, SECOND } from '../timeline.ts';
import { verify } from '../verdict.ts';
import type { World } from '../world.ts';
import { CALL_KINDS, type CallKind, type LargeCalls } from './calls.ts';
import { CANCELED, CLOSED, Connection, RESET } from './connection.ts';
import type { Link } from './socket.ts';

export interface TransferPorts {
	readonly world: World;
	readonly calls: LargeCalls;
	readonly dice: Dice;
}

const FAST_BYTES_PER_SECOND = 50_000_000;
const MODERATE_BYTES_PER_SECOND = 1_000_000;
const SLOW_BYTES_PER_SECOND = [5_000, 30_000, 100_000];
const CAPPED_KINDS = CALL_KINDS.filter((kind) => kind !== 'sorted list' && kind !== 'watch');
const BACKOFF = 100 * MILLISECOND;
const BURST_CALLS = 8;
const RECOVERED_CALLS_MAX = 3;
const AUTH_ERRORS = [CODES.invalid_auth_token.text, CODES.user_empty.text, CODES.auth_old_revision.text, CODES.access_changed.text];
const QUOTA_ERRORS = [CODES.no_space.text, CODES.compacted.text];
/** An auth change, or a compaction near the quota, can end a response halfway. */
const INTERRUPTIONS = [RESET, CODES.read_interrupted.text, CODES.response_lost.text];

export abstract class TransferClient {
	readonly address: string;
	protected readonly ports: TransferPorts;
	protected readonly link: Link;
	protected connection: Connection | null = null;

	constructor(address: string, ports: TransferPorts) {
		this.address = address;
		this.ports = ports;
		this.link = { bytesPerSecond: FAST_BYTES_PER_SECOND, isSuspended: false, delayMicroseconds: ports.dice.pick([100, 2_000, 10_000]) };
	}

	abstract get openCalls(): number;

	/** Called periodically, once the keys have been written. */
	abstract poll(): void;

	/** Called periodically. The client also leaves a member that will never be healed. */
	checkConnection(): void {
		const { connection } = this;
		if (connection !== null && (connection.isBroken || !this.ports.world.reachable.includes(connection.process.memberContext.slot))) {
			this.connection = null;
			connection.close();
		}
	}

	/** All clients use the same member, so that they compete for its pools. Returns null if it is down. */
	protected connect(): Connection | null {
		const { world, dice } = this.ports;
		const [slot] = world.reachable;
		const process = slot === undefined ? null : world.processOf(slot);
		if (this.connection === null && process !== null) {
			const options = { workerId: dice.below(process.api.length), streamWindowBytes: dice.pick([2 ** 16, 2 ** 22]) };
			this.connection = new Connection({ ...options, address: this.address, link: this.link }, process);
		}
		return this.connection;
	}
}

/** Has a fast link, sends single calls and small bursts, and retries each call until it succeeds. */
export class HealthyClient extends TransferClient {
	readonly #open = new Set<{ readonly kind: CallKind; readonly since: number }>();

	get openCalls(): number {
		return this.#open.size;
	}

	/** Writes all keys. */
	load(): void {
		const { world, calls } = this.ports;
		const connection = this.connect();
		if (calls.isLoaded || !world.isSafetyPhase) {
			return;
		}
		const next = (errorText: string): void => world.timeline.after(errorText === '' ? 0 : BACKOFF, () => this.load());
		if (connection === null) {
			next(CLOSED);
		} else {
			calls.start(connection, 'put', next);
		}
	}

	poll(): void {
		const { world, dice } = this.ports;
		const { deadlineMicroseconds } = world.plan.transfers;
		for (const { kind, since } of this.#open) {
			verify(
				deadlineMicroseconds === 0 || !world.isSafetyPhase || world.timeline.now - since <= deadlineMicroseconds,
				'healthy clients finish',
				() => `a ${kind} of ${this.address} has not succeeded within ${deadlineMicroseconds / SECOND} s`,
			);
		}
		if (world.isSafetyPhase && this.#open.size === 0 && dice.oneIn(8)) {
			for (let count = dice.oneIn(10) ? BURST_CALLS : 1; count > 0; count--) {
				const call = { kind: dice.pick(CALL_KINDS), since: world.timeline.now };
				this.#open.add(call);
				this.#attempt(call.kind, () => this.#open.delete(call));
			}
		}
	}

	#attempt(kind: CallKind, succeeded: () => void): void {
		const { world, calls } = this.ports;
		const ended = (errorText: string): void => {
			if (errorText === '') {
				world.counts.transfers.healthyCalls++;
				succeeded();
				return;
			}
			// As in etcd, a RangeStream fails if a client compacts its revision before the last chunk.
			const isOvertaken = kind === 'streamed list' && world.plan.workload.compact > 0 && errorText.includes(CODES.compacted.text);
			verify(isOvertaken || isExplained(errorText, world), 'healthy clients finish', () => `a ${kind} of ${this.address} failed: ${errorText}`);
			world.timeline.after(BACKOFF, () => this.#attempt(kind, succeeded));
		};
		const connection = this.connect();
		if (connection === null) {
			ended(CLOSED);
		} else {
			calls.start(connection, kind, ended);
		}
	}
}

/**
 * Starts many calls at once on a slow link. It may then be suspended, or stop reading its responses. After the safety phase, it either disconnects, or
 * recovers and cancels most of its calls.
 */
export class BulkClient extends TransferClient {
	readonly #cancels = new Set<() => void>();
	#isImpaired = false;

	get openCalls(): number {
		return this.#cancels.size;
	}

	poll(): void {
		const { world, dice } = this.ports;
		if (!world.isSafetyPhase && this.#isImpaired) {
			this.#recover();
		} else if (world.isSafetyPhase && this.#cancels.size === 0 && dice.oneIn(10)) {
			this.#startCalls();
		}
	}

	#startCalls(): void {
		const { world, calls, dice } = this.ports;
		const connection = this.connect();
		if (connection === null) {
			return;
		}
		const { exceedsCaps, bulkCalls } = world.plan.transfers;
		const impairment = exceedsCaps && dice.oneIn(3) ? 'not reading' : dice.pick(['slow', 'suspended']);
		const allKinds = exceedsCaps ? CALL_KINDS : CAPPED_KINDS;
		const kinds = dice.oneIn(4) ? allKinds : [dice.pick(allKinds)];
		world.note(connection.process.memberContext.slot, () => `${this.address} is ${impairment}, and starts ${kinds.join(', ')}`);
		this.#isImpaired = true;
		// A client that does not read must fill its windows within the run. Uploads stay slow, because they would fill the log.
		const fillsWindows = impairment === 'not reading' && !kinds.some((kind) => kind.startsWith('put'));
		this.link.bytesPerSecond = fillsWindows ? MODERATE_BYTES_PER_SECOND : dice.pick(SLOW_BYTES_PER_SECOND);
		this.link.isSuspended = false;
		connection.isReading = impairment !== 'not reading';
		connection.resume();
		if (impairment === 'suspended') {
			world.timeline.after(dice.between(SECOND, 5 * SECOND), () => {
				this.link.isSuspended = this.#isImpaired;
			});
		}
		for (let count = 0; count < bulkCalls; count++) {
			const cancel = calls.start(connection, dice.pick(kinds), (errorText) => {
				this.#cancels.delete(cancel);
				world.counts.transfers.bulkCalls += errorText === '' ? 1 : 0;
				world.counts.transfers.bulkCancels += errorText === CANCELED ? 1 : 0;
			});
			this.#cancels.add(cancel);
		}
	}

	#recover(): void {
		const { connection, ports } = this;
		this.#isImpaired = false;
		if (connection === null || ports.dice.oneIn(3)) {
			connection?.close();
			return;
		}
		for (const cancel of ports.dice.shuffled([...this.#cancels]).slice(RECOVERED_CALLS_MAX)) {
			cancel();
		}
		this.link.bytesPerSecond = FAST_BYTES_PER_SECOND;
		this.link.isSuspended = false;
		connection.isReading = true;
		connection.resume();
	}
}

/** True if something other than a bulk client can have caused the error. */
function isExplained(errorText: string, { plan, isSafetyPhase }: World): boolean {
	// The liveness phase breaks some members.
	if (plan.transfers.hasFaults || !isSafetyPhase) {
		return errorText !== CODES.stream_evicted.text;
	}
	const isAmong = (texts: readonly string[]): boolean => [...texts, ...INTERRUPTIONS].some((text) => errorText.includes(text));
	return (plan.auth.isEnabled && isAmong(AUTH_ERRORS)) || (plan.quota.isEnabled && isAmong(QUOTA_ERRORS));
}
