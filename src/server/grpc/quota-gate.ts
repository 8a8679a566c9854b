/**
 * A fast quota check before a request is proposed. If the request would exceed the quota, the NOSPACE alarm is raised and the request is rejected.
 * The alarm itself is enforced when commands are applied (state/alarms/check.ts).
 *
 * A request that would fill the disk is rejected too, because a failed write stops the member, unless a quorum of other voters have space
 * (server/disk/write-forwarding.ts). A full disk raises the alarm here only if this member is the only voter (server/disk/disk-guard.ts).
 *
 * Unlike in etcd, the quota applies to the LMDB pages in use, not the file size. Usage is measured every few requests, and before any rejection.
 */

import { hexToId } from '../../base/bytes.ts';
import { CODES } from '../../base/error-codes.ts';
import { COMMAND_KIND } from '../../protocol/command.ts';
import { encodeRaise } from '../../protocol/etcdpb/alarm-codec.ts';
import { ALARM, hasAlarm, listAlarms } from '../../state/alarms/table.ts';
import { MEMBER_IDENTITY } from '../../state/auth/identity.ts';
import { list } from '../../state/members/table.ts';
import type { ServiceContext } from './service-context.ts';

/**
 * The maximum number of requests and bytes admitted between two measurements of space usage. The limits are multiplied by AMPLE_FACTOR while at least
 * AMPLE_BYTES are free. Each API worker measures independently.
 */
const REQUESTS_UNMEASURED_MAX = 64;
const BYTES_UNMEASURED_MAX = 256 * 2 ** 10;
const AMPLE_BYTES = 256 * 2 ** 20;
const AMPLE_FACTOR = 16;

export class QuotaGate {
	readonly #context: ServiceContext;
	readonly #quotaBytes: number;
	#usedBytes = 0;
	#freeBytes: number | null = null;
	#requests = 0;
	/** The multiplier for the limits between measurements, or 0 before the first measurement. */
	#factor = 0;
	#admittedBytes = 0;
	/** True if the last rejection was due to the quota, false if it was due to disk space. */
	#isOverQuota = false;
	/** Callbacks that reject the waiting requests once the attempt to raise the alarm has finished. */
	#waiting: (() => void)[] = [];

	constructor(context: ServiceContext) {
		this.#context = context;
		this.#quotaBytes = context.options.quotaBytes;
	}

	/** True if less than AMPLE_BYTES of space was left at the last measurement. */
	get isTight(): boolean {
		return this.#factor === 1;
	}

	/** Returns true if a request that adds `cost` bytes (alarms/check.ts) fits in the quota and on the disk. A cost of 0 always fits. */
	admits(cost: number): boolean {
		if (cost === 0) {
			return true;
		}
		const factor = this.#factor;
		if (this.#requests >= factor * REQUESTS_UNMEASURED_MAX || this.#admittedBytes >= factor * BYTES_UNMEASURED_MAX || !this.#fits(cost)) {
			this.#measure();
		}
		if (!this.#fits(cost) || this.#context.worker.disk.isShort) {
			this.#isOverQuota = !this.#fitsQuota(cost);
			return false;
		}
		this.#requests += 1;
		this.#admittedBytes += cost;
		return true;
	}

	/** Must be called immediately after `admits` returns false. Tries to raise the alarm if needed. Passes 0 if the request may be proposed after all. */
	decide(cost: number, done: (code: number) => void): void {
		const { reader, selfSlot } = this.#context.worker;
		// A nearly full disk raises the alarm here only on the sole voter. A read replica's disk must not stop the cluster's writes.
		if (!this.#isOverQuota && reader.read(list).some(({ slot, learner }) => !learner && slot !== selfSlot)) {
			this.#maybeForward(cost, done);
			return;
		}
		this.#waiting.push(() => done(CODES.no_space.code));
		if (this.#waiting.length === 1) {
			this.#raise();
		}
	}

	#maybeForward(cost: number, done: (code: number) => void): void {
		const { worker, diskGates } = this.#context;
		if (worker.reader.read(listAlarms).some(({ kind }) => kind === ALARM.noSpace)) {
			done(CODES.no_space.code);
		} else if (diskGates === undefined) {
			done(CODES.disk_short.code);
		} else {
			diskGates.forwarding.admit(cost, (isAdmitted) => done((isAdmitted ? CODES.ok : CODES.disk_short).code));
		}
	}

	#measure(): void {
		const { usedBytes, freeBytes } = this.#context.storeSizes();
		this.#usedBytes = usedBytes;
		this.#freeBytes = freeBytes;
		this.#requests = 0;
		this.#admittedBytes = 0;
		this.#factor = this.#fits(AMPLE_BYTES) ? AMPLE_FACTOR : 1;
	}

	#fits(cost: number): boolean {
		return this.#fitsQuota(cost) && (this.#freeBytes === null || this.#admittedBytes + cost < this.#freeBytes);
	}

	#fitsQuota(cost: number): boolean {
		return this.#quotaBytes < 0 || this.#usedBytes + this.#admittedBytes + cost < this.#quotaBytes;
	}

	#raise(): void {
		const { worker } = this.#context;
		const self = worker.reader.read(list).find(({ slot }) => slot === worker.selfSlot);
		const alarm = { kind: ALARM.noSpace, memberId: hexToId(self?.id ?? '0') };
		if (worker.reader.read((view) => hasAlarm(view, alarm))) {
			this.#rejectWaiting();
		} else {
			worker.propose(COMMAND_KIND.alarm, encodeRaise(alarm), () => this.#rejectWaiting(), MEMBER_IDENTITY);
		}
	}

	#rejectWaiting(): void {
		const waiting = this.#waiting;
		this.#waiting = [];
		for (const reject of waiting) {
			reject();
		}
	}
}
