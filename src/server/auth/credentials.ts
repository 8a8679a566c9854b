/**
 * Verifies and hashes passwords. bcrypt runs on another thread (password-job.ts) and takes the same time whether or not the user exists. Results
 * are cached by keyed hash, so repeated logins are cheap. The password itself is never stored.
 *
 * Invariant: the limits are checked before anything that depends on the password. Otherwise, a throttled client could distinguish the right password
 * from a wrong one, and would not even have to wait for bcrypt.
 */

import { networkOf } from '../../base/address-network.ts';
import { CODES } from '../../base/error-codes.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { type OffloadResult, PASSWORD_MATCH, type PasswordJob } from '../../protocol/offload-jobs.ts';
import type { Counts, Times } from '../../runtime/shared-limits/replicas.ts';
import type { WorkerGroup } from '../../runtime/shared-limits/worker-group.ts';
import { type Bucket, FailureLimits, type LoginSource } from './failure-limits.ts';
import { JobQueue } from './job-queue.ts';
import { LOGIN_FAILED, LOGIN_THROTTLED, LoginLog } from './login-log.ts';

export interface CredentialPorts {
	readonly offload: (job: PasswordJob) => Promise<OffloadResult>;
	/** Hashes `text` with a secret key that this process generated. */
	readonly keyedHash: (text: string) => string;
	/** Monotonic time in seconds, shared by all workers. */
	readonly now: () => number;
	readonly later: (milliseconds: number, work: () => void) => void;
	readonly workers: WorkerGroup;
	readonly logger: Logger;
}

/** `storedHash` is the user's password hash, or empty if the user does not exist or has no password. */
export interface Attempt {
	readonly name: string;
	readonly storedHash: string;
	readonly password: string;
	readonly remoteAddress: string;
	/** Returns true once the client no longer waits for the result. */
	readonly isAbandoned?: () => boolean;
}

interface Verification {
	readonly attempt: Attempt;
	readonly source: LoginSource;
	/** The keyed hash of the account and the password. */
	readonly cacheKey: string;
	readonly deadline: number;
	readonly done: (code: number) => void;
}

/** The capacity of each of the two caches. */
const KEYS_MAX = 4_096;
/** The poll interval grows with the number of waiting attempts, so that a long queue does not keep the worker busy. */
const POLL_MILLISECONDS_MIN = 50;
const POLL_MILLISECONDS_MAX = 1_000;
/** An attempt that would exceed one of these two bounds is throttled. The time suffices for a full queue at the default bcrypt cost. */
const WAIT_SECONDS_MAX = 600;
const WAITING_BYTES_MAX = 8 * 2 ** 20;
/** The estimated size of a waiting attempt, without its name and password. */
const ATTEMPT_BYTES = 2_048;
const NEVER = (): boolean => false;
/** bcrypt ignores bytes beyond this length. As in newer etcd releases, a longer password is rejected rather than truncated. */
const PASSWORD_BYTES_MAX = 72;
/** A well-formed hash of an unknown password. Used when there is no stored hash, so that timing does not reveal whether the user exists. */
const DUMMY_SALT_AND_HASH = 'Q45fHjnmV/fWSI9G8krgV.hQxPe0NfU/Fdy9JZTmgMvahnyS5OrKy';

export class Credentials {
	readonly #ports: CredentialPorts;
	readonly #cost: number;
	readonly #limits: FailureLimits;
	/** The cache keys of right passwords. Shared, because the next login may reach another API worker. */
	readonly #verified: Times;
	/** The cache keys of wrong passwords. A repetition is not a new guess, so a client with an outdated password does not use up the limits. */
	readonly #rejected: Times;
	/** The cache keys of the running comparisons. */
	readonly #comparing: Counts;
	readonly #failedLog: LoginLog;
	readonly #throttledLog: LoginLog;
	/** The bcrypt thread runs one job at a time, and its own queue has capacity for one job of every API worker. */
	readonly #bcrypt = new JobQueue(1);
	#waitingBytes = 0;

	constructor(bcryptCost: number, ports: CredentialPorts) {
		this.#cost = bcryptCost;
		this.#ports = ports;
		this.#limits = new FailureLimits(ports.workers);
		this.#verified = ports.workers.times('passwords', KEYS_MAX);
		this.#rejected = ports.workers.times('wrong passwords', KEYS_MAX);
		this.#comparing = ports.workers.counts('password comparisons');
		this.#failedLog = new LoginLog(LOGIN_FAILED, ports.logger);
		this.#throttledLog = new LoginLog(LOGIN_THROTTLED, ports.logger);
	}

	/** Calls `done` with ok, auth_failed or too_many_requests, and logs the last two. An abandoned attempt may also end with timeout. */
	verify(attempt: Attempt, done: (code: number) => void): void {
		const { keyedHash, now } = this.#ports;
		const account = keyedHash(JSON.stringify([attempt.name, attempt.storedHash]));
		const cacheKey = keyedHash(account + attempt.password);
		const source = { account, network: networkOf(attempt.remoteAddress) };
		this.#decide({ attempt, source, cacheKey, deadline: now() + WAIT_SECONDS_MAX, done });
	}

	/** Calls `done` with the hash or an error code. A job whose client has given up by its turn is skipped, so that retries cannot fill the queue. */
	hash(password: string, done: (result: string | number) => void, isAbandoned = NEVER): void {
		void this.#runJob({ kind: 'hash_password', password, cost: this.#cost }, password.length, isAbandoned).then((hash) => {
			done(hash ?? CODES.too_many_requests.code);
		});
	}

	/** Returns null if the queue is full, the job was abandoned, or the thread has failed. */
	async #runJob(job: PasswordJob, bytes: number, isAbandoned = NEVER): Promise<string | null> {
		const result = await this.#bcrypt.run(bytes, () => (isAbandoned() ? Promise.resolve(null) : this.#ports.offload(job)));
		return result !== 'full' && result?.ok === true ? result.text : null;
	}

	#decide(verification: Verification): void {
		const { source, cacheKey } = verification;
		const buckets = this.#limits.bucketsOf(source);
		const verdict = this.#limits.check(buckets, this.#ports.now());
		if (verdict === 'throttled') {
			this.#finish(verification, CODES.too_many_requests.code);
		} else if (verdict === 'undecided' || this.#comparing.get(cacheKey) > 0) {
			this.#wait(verification);
		} else if (this.#verified.get(cacheKey) !== null) {
			this.#finish(verification, CODES.ok.code);
		} else if (this.#rejected.get(cacheKey) !== null) {
			this.#finish(verification, CODES.auth_failed.code);
		} else {
			void this.#compare(verification, buckets);
		}
	}

	/** Waits for running comparisons, so that a burst of valid logins is not refused. Polls, because they may belong to another API worker. */
	#wait(verification: Verification): void {
		const { attempt, deadline } = verification;
		const bytes = ATTEMPT_BYTES + attempt.name.length + attempt.password.length;
		if (this.#waitingBytes + bytes > WAITING_BYTES_MAX || this.#ports.now() >= deadline) {
			this.#finish(verification, CODES.too_many_requests.code);
			return;
		}
		this.#waitingBytes += bytes;
		const milliseconds = Math.ceil((POLL_MILLISECONDS_MAX * this.#waitingBytes) / WAITING_BYTES_MAX);
		this.#ports.later(Math.max(POLL_MILLISECONDS_MIN, milliseconds), () => {
			this.#waitingBytes -= bytes;
			if (attempt.isAbandoned?.() === true) {
				verification.done(CODES.timeout.code);
			} else {
				this.#decide(verification);
			}
		});
	}

	/** Waiting for bcrypt reveals that the password is not in the cache. The attempt therefore keeps its tokens, and runs even if it is abandoned. */
	async #compare(verification: Verification, buckets: readonly Bucket[]): Promise<void> {
		const { attempt, cacheKey } = verification;
		this.#limits.reserve(buckets);
		this.#comparing.add(cacheKey, 1);
		const code = await this.#runBcrypt(attempt);
		const now = this.#ports.now();
		if (code === CODES.ok.code) {
			this.#verified.advance(cacheKey, now);
		} else {
			// An attempt that found the bcrypt queue full counts too, because it has revealed that the password is not in the cache.
			this.#limits.recordFailure(buckets, now);
		}
		if (code === CODES.auth_failed.code) {
			this.#rejected.advance(cacheKey, now);
		}
		this.#comparing.add(cacheKey, -1);
		this.#limits.release(buckets);
		this.#finish(verification, code);
	}

	async #runBcrypt({ name, storedHash, password }: Attempt): Promise<number> {
		const hasHash = storedHash !== '';
		const hash = hasHash ? storedHash : `$2b$${String(this.#cost).padStart(2, '0')}$${DUMMY_SALT_AND_HASH}`;
		const result = await this.#runJob({ kind: 'compare_password', password, hash }, name.length + password.length);
		if (result === null) {
			return CODES.too_many_requests.code;
		}
		return hasHash && result === PASSWORD_MATCH ? CODES.ok.code : CODES.auth_failed.code;
	}

	#finish({ attempt, source, done }: Verification, code: number): void {
		const now = this.#ports.now();
		if (code === CODES.ok.code) {
			this.#limits.recordSuccess(source, now);
		} else if (code === CODES.auth_failed.code) {
			this.#failedLog.log(attempt, now);
		} else {
			this.#throttledLog.log(attempt, now);
		}
		done(code);
	}
}

export function isTooLongToHash(password: string): boolean {
	return Buffer.byteLength(password, 'utf8') > PASSWORD_BYTES_MAX;
}
