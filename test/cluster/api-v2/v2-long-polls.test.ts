/**
 * Many long polls wait on one key of a real member and are woken by one write, repeatedly on the same connections. The short run uses 250 polls. `npm
 * run prove -- v2-long-polls` uses 10,000, for which this process and the member each need as many file descriptors (`ulimit -Hn`; Node raises its
 * limit to the maximum).
 */
// Tier: extended
// Needs: linux
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { removeTempDirectory } from '../../support/cleanup.ts';
import { LongPoll } from '../../support/clients/long-poll.ts';
import { eventually } from '../../support/eventually.ts';
import { type Member, startMember } from '../../support/members/member.ts';

const POLLS = Number(process.env['POLLS'] ?? 250);
const ROUNDS = Number(process.env['ROUNDS'] ?? 2);
/** Number of connections opened concurrently. */
const AT_A_TIME = 100;
/** Far more than one waiting connection needs. */
const BYTES_PER_POLL_MAX = 100_000;
/** Allowance for fluctuations of the heap. */
const SLACK_BYTES = 64 * 2 ** 20;

/** Returns the anonymous memory of a process, which excludes mapped files. */
function anonymousBytes(pid: number): number {
	const [, kibibytes] = /^RssAnon:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
	return Number(kibibytes) * 1024;
}

/** Starts the first poll on each connection right away, because the member may close a connection that stays silent. */
async function openAll(member: Member): Promise<readonly Waiting[]> {
	const waiting: Waiting[] = [];
	while (waiting.length < POLLS) {
		const count = Math.min(AT_A_TIME, POLLS - waiting.length);
		const begin = async (): Promise<Waiting> => {
			const poll = await LongPoll.open(member.clientUrl, '/v2/keys/polled?wait=true');
			return { poll, ...poll.begin() };
		};
		waiting.push(...(await Promise.all(Array.from({ length: count }, begin))));
	}
	return waiting;
}

interface Waiting {
	readonly poll: LongPoll;
	readonly begun: Promise<number>;
	readonly body: Promise<string>;
}

async function write(member: Member, value: string): Promise<number> {
	const headers = { 'content-type': 'application/x-www-form-urlencoded' };
	const response = await fetch(`${member.clientUrl}/v2/keys/polled`, { method: 'PUT', headers, body: `value=${value}` });
	assert.ok(response.ok, await response.text());
	return Number(response.headers.get('x-etcd-index'));
}

/** Wakes all waiting polls with one write. Measures from the write's first byte to the last byte of the last poll's response. */
async function round(
	member: Member,
	waiting: readonly Waiting[],
	value: string,
): Promise<{ readonly milliseconds: number; readonly waitingBytes: number }> {
	await Promise.all(waiting.map(({ begun }) => begun));
	const waitingBytes = anonymousBytes(member.pid);
	const began = performance.now();
	const [index, ...bodies] = await Promise.all([write(member, value), ...waiting.map(({ body }) => body)]);
	const milliseconds = performance.now() - began;
	const wanted = `"node":{"key":"/polled","value":"${value}","modifiedIndex":${index},`;
	assert.equal(bodies.filter((body) => body.includes(wanted)).length, waiting.length, `every poll receives the write at index ${index}`);
	return { milliseconds, waitingBytes };
}

function spread(values: readonly number[]): string {
	const sorted = values.toSorted((a, b) => a - b);
	return [sorted[0], sorted[sorted.length >> 1], sorted.at(-1)].map((value) => Math.round(value ?? 0)).join(' / ');
}

let member: Member;

before(async () => {
	member = await startMember();
});

after(async () => {
	member?.client.close();
	await member?.kill();
	removeTempDirectory(member?.dataDir);
});

test('cluster: v2 long polls: the member closes the connections of clients that disconnect', async () => {
	const descriptors = (): number => readdirSync(`/proc/${member.pid}/fd`).length;
	const baseline = descriptors();
	const polls = await Promise.all(Array.from({ length: 50 }, () => LongPoll.open(member.clientUrl, '/v2/keys/polled?wait=true&stream=true')));
	await Promise.all(polls.map((poll) => poll.begin().begun));
	assert.ok(descriptors() >= baseline + 50);
	for (const poll of polls) {
		poll.close();
	}
	await eventually(() => descriptors() < baseline + 10, { what: 'the connections to be closed' });
});

test(`cluster: v2 long polls: ${POLLS} polls on one key are woken by one write, and each uses bounded memory`, async () => {
	let waiting: readonly Waiting[] = [];
	try {
		await write(member, 'first');
		const baseline = anonymousBytes(member.pid);
		waiting = await openAll(member);
		const rounds: { readonly milliseconds: number; readonly waitingBytes: number }[] = [];
		for (let i = 0; i < ROUNDS; i++) {
			rounds.push(await round(member, waiting, `value-${i}`));
			waiting = waiting.map(({ poll }) => ({ poll, ...poll.begin() }));
		}
		const perPoll = rounds.map(({ waitingBytes }) => (waitingBytes - baseline) / POLLS);
		console.log(
			`figure: ${POLLS} long polls: the last one woken ${spread(rounds.map(({ milliseconds }) => milliseconds))} ms (min / median / max) after the write was sent`,
		);
		console.log(`figure: ${POLLS} long polls: ${spread(perPoll)} bytes of memory each (min / median / max)`);
		assert.ok(Math.max(...perPoll) * POLLS < BYTES_PER_POLL_MAX * POLLS + SLACK_BYTES, `${spread(perPoll)} bytes per poll`);
	} finally {
		for (const { poll } of waiting) {
			poll.close();
		}
	}
});

/** Must run last, because it stops the shared member. */
test('cluster: v2 long polls: a stopping member ends waiting polls with an empty body', async () => {
	const polls = await Promise.all(Array.from({ length: 20 }, () => LongPoll.open(member.clientUrl, '/v2/keys/polled?wait=true')));
	const waiting = polls.map((poll) => poll.begin());
	await Promise.all(waiting.map(({ begun }) => begun));
	const ended = member.stop();
	assert.deepEqual(new Set(await Promise.all(waiting.map(({ body }) => body))), new Set(['']));
	assert.deepEqual(await ended, { code: 0, signal: null });
});
