/** Password verification: successes are cached, guessing is throttled by name and by address, and an unknown name costs the same work. */

import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { test } from 'node:test';
import { CODES } from '../../../../src/base/error-codes.ts';
import { type OffloadResult, PASSWORD_MATCH, PASSWORD_MISMATCH, type PasswordJob } from '../../../../src/protocol/offload-jobs.ts';
import { WorkerGroup } from '../../../../src/runtime/shared-limits/worker-group.ts';
import { type Attempt, Credentials } from '../../../../src/server/auth/credentials.ts';

const OK = CODES.ok.code;
const WRONG = CODES.auth_failed.code;
const BUSY = CODES.too_many_requests.code;
/** The bound of the bcrypt thread's own queue. */
const THREAD_JOBS_MAX = 64;
const HASH = '$2b$04$abcdefghijklmnopqrstuuABCDEFGHIJKLMNOPQRSTUVWXYZ01234';

class RecordingGroup extends WorkerGroup {
	/** Every key that was stored in a shared map of times. */
	readonly keys: string[] = [];

	override times(...args: Parameters<WorkerGroup['times']>): ReturnType<WorkerGroup['times']> {
		const times = super.times(...args);
		const apply = times.apply.bind(times);
		times.apply = (change) => {
			this.keys.push(change[0]);
			apply(change);
		};
		return times;
	}
}

class Subject {
	now = 0;
	secondsPerJob = 0;
	pendingJobs = 0;
	lastJob = Promise.resolve();
	readonly jobs: PasswordJob[] = [];
	result: OffloadResult | null = null;
	readonly logged: { readonly message: string; readonly fields: object }[] = [];
	readonly workers = new RecordingGroup();
	readonly credentials = new Credentials(4, {
		offload: async (job) => {
			if (this.pendingJobs >= THREAD_JOBS_MAX) {
				return { ok: false, reason: 'full' };
			}
			this.jobs.push(job);
			this.pendingJobs++;
			this.lastJob = this.lastJob.then(() => this.secondsPerJob > 0 && new Promise(setImmediate));
			await this.lastJob;
			this.pendingJobs--;
			this.now += this.secondsPerJob;
			return this.result ?? { ok: true, text: job.password === 'right' ? PASSWORD_MATCH : PASSWORD_MISMATCH };
		},
		keyedHash: (text) => hash('sha256', text),
		now: () => this.now,
		later: (_milliseconds, work) => void setImmediate(work),
		logger: { log: (_level, message, fields) => this.logged.push({ message, fields }) },
		workers: this.workers,
	});

	verify(password: string, more: Partial<Attempt> = {}): Promise<number> {
		const attempt = { name: 'ann', storedHash: HASH, remoteAddress: '10.0.0.1', password, ...more };
		return new Promise((resolve) => this.credentials.verify(attempt, resolve));
	}

	/** Sends 100 different wrong passwords for one user at once. */
	guess(addressOf = (_index: number) => '10.0.0.1'): Promise<readonly number[]> {
		return Promise.all(Array.from({ length: 100 }, (_, i) => this.verify(`wrong ${i}`, { remoteAddress: addressOf(i) })));
	}
}

test("credentials: cache: a correct password is verified once, and again after the user's hash changes", async () => {
	const subject = new Subject();
	assert.deepEqual([await subject.verify('right'), await subject.verify('right')], [OK, OK]);
	assert.equal(subject.jobs.length, 1);
	await subject.verify('right', { storedHash: HASH.replace('a', 'b') });
	assert.equal(subject.jobs.length, 2);
});

test('credentials: unknown name: the password is compared with a hash of the same cost, and always fails', async () => {
	const subject = new Subject();
	assert.equal(await subject.verify('right', { storedHash: '' }), WRONG);
	const [job] = subject.jobs;
	assert.match(job?.kind === 'compare_password' ? job.hash : '', /^\$2b\$04\$[./A-Za-z0-9]{53}$/);
});

test('credentials: limits: guessing at one name from many addresses gets one result per second after a burst', async () => {
	const subject = new Subject();
	await subject.guess((i) => `10.0.1.${i}`);
	assert.equal(subject.jobs.length, 20);
	subject.now += 1;
	assert.deepEqual([await subject.verify('one more'), await subject.verify('two more')], [WRONG, BUSY]);
});

test('credentials: limits: guessing from many addresses blocks new addresses, but not one from which the user has logged in', async () => {
	const subject = new Subject();
	await subject.verify('right');
	await subject.guess((i) => `10.0.1.${i}`);
	assert.deepEqual([await subject.verify('right', { remoteAddress: '10.0.2.1' }), await subject.verify('right')], [BUSY, OK]);
});

for (const when of ['before', 'after']) {
	test(`credentials: limits: ${when} a successful login, a throttled attempt has the same result for every password`, async () => {
		const subject = new Subject();
		if (when === 'after') {
			await subject.verify('right');
		}
		await subject.guess();
		assert.deepEqual(await Promise.all(['right', 'wrong 0', 'new'].map((each) => subject.verify(each))), [BUSY, BUSY, BUSY]);
	});
}

test('credentials: limits: a cached password does not overtake concurrent guesses', async () => {
	const subject = new Subject();
	await subject.verify('right');
	const [, last] = await Promise.all([subject.guess(), subject.verify('right')]);
	assert.equal(last, BUSY);
});

test('credentials: limits: sustained guessing at one name from one address affects no other name or address', async () => {
	const subject = new Subject();
	for (; subject.now < 60; subject.now++) {
		await subject.guess();
		assert.equal(await subject.verify('right', { name: `n${subject.now}` }), OK);
		assert.equal(await subject.verify('right', { remoteAddress: `10.0.3.${subject.now}` }), OK);
	}
});

test('credentials: limits: a client that repeats an outdated password does not block its neighbors', async () => {
	const subject = new Subject();
	const codes = await Promise.all(Array.from({ length: 100 }, () => subject.verify('outdated')));
	assert.deepEqual([...new Set(codes), await subject.verify('right')], [WRONG, OK]);
});

for (const users of [1, 100]) {
	test(`credentials: bursts: 1,000 first logins of ${users} user(s) from one address succeed, with one comparison per user`, async () => {
		const subject = new Subject();
		const codes = await Promise.all(Array.from({ length: 1_000 }, (_, i) => subject.verify('right', { name: `n${i % users}` })));
		assert.deepEqual([...new Set(codes), subject.jobs.length], [OK, users]);
	});
}

function logInFleet(subject: Subject, { users, addresses }): Promise<number[]> {
	const addressOf = (i: number): string => `10.1.${i >> 8}.${i % 256}`;
	return Promise.all(Array.from({ length: users }, (_, i) => subject.verify('right', { name: `n${i}`, remoteAddress: addressOf(i % addresses) })));
}

for (const addresses of [1, 10, 500]) {
	test(`credentials: bursts: 500 users on ${addresses} address(es) all log in, although bcrypt needs 50 s for them`, async () => {
		const subject = new Subject();
		subject.secondsPerJob = 0.1;
		assert.deepEqual([...new Set(await logInFleet(subject, { users: 500, addresses }))], [OK]);
	});
}

test('credentials: bursts: guesses that wait behind a fleet count, so they cannot probe the cache', async () => {
	const subject = new Subject();
	await subject.verify('right');
	const [, guesses, last] = await Promise.all([logInFleet(subject, { users: 200, addresses: 200 }), subject.guess(), subject.verify('right')]);
	assert.deepEqual([guesses.filter((code) => code === WRONG).length, last], [10, BUSY]);
});

test('credentials: bursts: a waiting login whose client has given up is neither compared nor logged', async () => {
	const subject = new Subject();
	const fleet = logInFleet(subject, { users: 20, addresses: 1 });
	const abandoned = subject.verify('right', { remoteAddress: '10.1.0.0', isAbandoned: () => true });
	await fleet;
	assert.deepEqual([await abandoned, subject.jobs.length, subject.logged], [CODES.timeout.code, 20, []]);
});

test('credentials: memory: 4,096 comparisons wait behind the running one', async () => {
	const codes = await logInFleet(new Subject(), { users: 4_100, addresses: 4_100 });
	assert.equal(codes.indexOf(BUSY), 4_097);
});

test('credentials: memory: huge passwords that wait for bcrypt are bounded, and do not keep another login out', async () => {
	const subject = new Subject();
	const huge = ['a', 'b', 'c', 'd'].map((letter) => subject.verify(letter.repeat(4 * 2 ** 20), { name: '' }));
	assert.deepEqual(await Promise.all([...huge, subject.verify('right')]), [WRONG, WRONG, WRONG, BUSY, OK]);
});

test('credentials: memory: waiting attempts are bounded by their size', async () => {
	const subject = new Subject();
	const name = 'n'.repeat(3 * 2 ** 20);
	assert.deepEqual(await Promise.all([1, 2, 3, 4].map(() => subject.verify('wrong', { name }))), [WRONG, WRONG, WRONG, BUSY]);
});

test('credentials: memory: a long name is neither kept nor logged in full', async () => {
	const subject = new Subject();
	await subject.verify('wrong', { name: 'n'.repeat(2 ** 20) });
	assert.ok(JSON.stringify([subject.workers.keys, subject.logged]).length < 2_000);
});

test('credentials: log: throttled attempts beyond 20 per second are counted in the next line', async () => {
	const subject = new Subject();
	await subject.guess();
	subject.now += 1;
	await subject.verify('one more');
	const fields = { user: 'ann', 'remote-addr': '10.0.0.1', 'not-logged-before': 70 };
	assert.deepEqual(subject.logged.at(-1), { message: 'login was throttled', fields });
});

test('credentials: limits: guessing at many names from one address is throttled, and throttled attempts cost no hashing', async () => {
	const subject = new Subject();
	const codes = await Promise.all(Array.from({ length: 200 }, (_, i) => subject.verify('wrong', { name: `n${i}` })));
	assert.deepEqual([codes.filter((code) => code === WRONG).length, codes.filter((code) => code === BUSY).length], [20, 180]);
	assert.equal(subject.jobs.length, 20);
});

test('credentials: limits: the addresses of one IPv6 network share a limit, and other networks do not', async () => {
	const subject = new Subject();
	const guess = (i: number, remoteAddress: string): Promise<number> => subject.verify('wrong', { name: `n${i}`, remoteAddress });
	const codes = await Promise.all(Array.from({ length: 200 }, (_, i) => guess(i, `2001:db8:1:2::${i.toString(16)}`)));
	assert.deepEqual([codes.filter((code) => code === WRONG).length, codes.filter((code) => code === BUSY).length], [20, 180]);
	assert.equal(await guess(201, '2001:db8:1:3::1'), WRONG);
});

test("credentials: limits: correct passwords do not count against an IPv6 network's limit", async () => {
	const subject = new Subject();
	for (let i = 0; i < 40; i++) {
		assert.equal(await subject.verify('right', { name: `n${i}`, remoteAddress: `2001:db8:1:2::${i.toString(16)}` }), OK);
	}
});

test('credentials: full hashing queue: guesses cannot be tested against the cache without limit', async () => {
	const subject = new Subject();
	await subject.verify('right');
	subject.result = { ok: false, reason: 'full' };
	await subject.guess();
	assert.equal(await subject.verify('right'), BUSY);
});

test('credentials: full hashing queue: a client that kept retrying can log in two seconds later', async () => {
	const subject = new Subject();
	subject.result = { ok: false, reason: 'full' };
	for (let i = 0; i < 30; i++) {
		assert.equal(await subject.verify('right'), BUSY);
	}
	subject.result = null;
	subject.now += 2;
	assert.equal(await subject.verify('right'), OK);
});

test('auth: credentials: a queued password is not hashed after its client has given up', async () => {
	const { credentials, jobs } = new Subject();
	await Promise.all(
		['first', 'abandoned', 'last'].map((password) => new Promise((done) => credentials.hash(password, done, () => password === 'abandoned'))),
	);
	assert.deepEqual(
		jobs.map(({ password }) => password),
		['first', 'last'],
	);
});
