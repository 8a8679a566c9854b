/**
 * Password guessing while other clients write: 200 failed logins per second, from one address and from enough addresses to evade the per-address
 * limit. All logins must be rejected, no write may fail, and memory must stay bounded. The slowdown of the writers is only printed.
 */
// Tier: extended
// Needs: linux
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { FairLoad } from '../../support/attacks/fair-load.ts';
import { AuthClient } from '../../support/clients/auth-client.ts';
import { GrpcClient, type Method } from '../../support/clients/grpc-client.ts';
import { delay } from '../../support/eventually.ts';
import { isFullForm } from '../../support/full-form.ts';
import { type Member, startMember } from '../../support/members/member.ts';

const SECONDS = Number(process.env['SECONDS'] ?? '1');
const LOGINS_PER_SECOND = 200;
const INTERVAL_MS = 50;
const ADDRESSES = 40;
/** A lower bcrypt cost for the short run. 200 comparisons still take more than a second of CPU time, so logins queue up. */
const CHEAPER = { 'bcrypt-cost': '7' };
const BASELINE_REQUESTS = isFullForm ? 300 : 50;
/** Pause between two requests of each writer in the short run. */
const PAUSE_MS = 100;
const WITHIN_MS = 60_000;
/** A waiting login holds its call, its password and an entry in a bounded queue. */
const GROWTH_MIB_MAX = 96;

const LOGIN: Method<pb.IAuthenticateRequest, pb.AuthenticateResponse> = {
	path: '/etcdserverpb.Auth/Authenticate',
	encode: (message) => pb.AuthenticateRequest.encode(message).finish(),
	decode: (bytes) => pb.AuthenticateResponse.decode(bytes),
};

let member: Member;
let load: FairLoad;

before(async () => {
	member = await startMember(isFullForm ? {} : { flags: CHEAPER });
	const client = new AuthClient(member.clientUrl);
	const root = await client.enable('right');
	client.close();
	load = new FairLoad(member.clientUrl, { token: root }, PAUSE_MS);
});

after(async () => {
	await load?.stop();
	member?.client.close();
	await member?.kill();
});

function anonymousMiB(): number {
	return Number(/RssAnon:\s+(\d+) kB/.exec(readFileSync(`/proc/${member.pid}/status`, 'utf8'))?.[1]) / 1_024;
}

/** Sends wrong passwords, half of them for root. Returns the number of logins per error message, and the peak memory usage. */
async function guess(addresses: number): Promise<{ readonly outcomes: ReadonlyMap<string, number>; readonly peakMiB: number }> {
	const clients = Array.from({ length: addresses }, (_, i) => new GrpcClient(member.clientUrl, null, { localAddress: `127.0.1.${i + 1}` }));
	const outcomes = new Map<string, number>();
	const logins: Promise<void>[] = [];
	const end = performance.now() + SECONDS * 1_000;
	let peakMiB = 0;
	const tryLogin = async (client: GrpcClient | undefined, n: number): Promise<void> => {
		const name = n % 2 === 0 ? 'root' : `user${n}`;
		const outcome = await client?.call(LOGIN, { name, password: `wrong${n}` }, WITHIN_MS).then(
			() => 'ACCEPTED',
			(error: Error) => error.message,
		);
		outcomes.set(outcome ?? '', (outcomes.get(outcome ?? '') ?? 0) + 1);
	};
	while (performance.now() < end) {
		for (let i = 0; i < (LOGINS_PER_SECOND * INTERVAL_MS) / 1_000; i++) {
			logins.push(tryLogin(clients[logins.length % addresses], logins.length));
		}
		peakMiB = Math.max(peakMiB, anonymousMiB());
		await delay(INTERVAL_MS);
	}
	await Promise.all(logins);
	for (const client of clients) {
		client.close();
	}
	return { outcomes, peakMiB };
}

for (const addresses of isFullForm ? [1, ADDRESSES] : [ADDRESSES]) {
	test(`auth: logins: T5: ${LOGINS_PER_SECOND} failed logins per second from ${addresses} address(es) are rejected in bounded memory, and no write fails`, async () => {
		const requestsBefore = load.requests;
		while (load.requests < requestsBefore + BASELINE_REQUESTS * Math.min(SECONDS, 10)) {
			await delay(INTERVAL_MS);
		}
		const baseline = await load.takeP99();
		const beforeMiB = anonymousMiB();
		const { outcomes, peakMiB } = await guess(addresses);
		const during = await load.takeP99();
		const summary = [...outcomes].map(([outcome, count]) => `${count} x ${outcome}`).join('; ');
		console.log(
			`figure: ${LOGINS_PER_SECOND} failed logins per second for ${SECONDS} s from ${addresses} address(es): p99 of other clients ${baseline.toFixed(1)} ms before, ${during.toFixed(1)} ms during; RssAnon ${beforeMiB.toFixed(0)} MiB before, at most ${peakMiB.toFixed(0)} MiB during; ${summary}`,
		);
		assert.equal(outcomes.get('ACCEPTED') ?? 0, 0, 'no wrong password is accepted');
		assert.deepEqual(load.failures, [], 'no request of the other clients fails');
		assert.ok(peakMiB - beforeMiB < GROWTH_MIB_MAX, `from ${beforeMiB} MiB to ${peakMiB} MiB`);
	});
}
