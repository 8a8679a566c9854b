/**
 * Runs a member under a memory limit of 512 MiB, or 1 GiB with one thread per actor. Filled with keys, it must serve a hundred clients that put, read
 * and list without being OOM-killed.
 */
// Needs: linux
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { KvClient } from '../../support/clients/kv-client.ts';
import { delay } from '../../support/eventually.ts';
import { isFullForm } from '../../support/full-form.ts';
import { fillManyKeys, MANY_KEYS_RANGE, manyKey } from '../../support/loads/many-keys.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { MemoryGroup } from '../../support/processes/memory-group.ts';

const MEBIBYTE = 2 ** 20;
const KEYS = Number(process.env['KEYS'] ?? '5000');
const SECONDS = Number(process.env['SECONDS'] ?? '1');
const CLIENTS = 100;
const DEADLINE_MS = 60_000;
const PAGE_KEYS = 500;
/** One in this many iterations also lists a page of keys. */
const LIST_EVERY = 200;

interface Container {
	readonly placement: string;
	readonly mebibytes: number;
}

const CONTAINERS: readonly Container[] = [
	{ placement: 'auto', mebibytes: 512 },
	{ placement: 'own', mebibytes: 1_024 },
];

for (const container of isFullForm ? CONTAINERS : CONTAINERS.slice(0, 1)) {
	const { placement, mebibytes } = container;
	test(`cluster: memory limit: a member in ${mebibytes} MiB serves a hundred clients, and no request is lost (--placement ${placement})`, () =>
		serve(container));
}

async function serve(container: Container): Promise<void> {
	const { placement, mebibytes } = container;
	const group = MemoryGroup.make('quorate-test', mebibytes * MEBIBYTE);
	const wrap = group === null ? {} : { wrap: (command: string, args: readonly string[]) => group.wrap(command, args) };
	const member = await startMember({ ...wrap, flags: { placement } });
	try {
		await serveClients(member, container, group);
	} finally {
		member.client.close();
		await member.kill();
		group?.remove();
	}
}

async function serveClients(member: Member, { placement, mebibytes }: Container, group: MemoryGroup | null): Promise<void> {
	await fillManyKeys(member.clientUrl, { keys: KEYS, versions: 1, valueBytes: 256 });
	const { requests, failures } = await load(member);
	console.log(
		`figure: --placement ${placement} in ${mebibytes} MiB: ${requests} requests by ${CLIENTS} clients in ${SECONDS} s beside ${KEYS} keys; ${describeMemory(member, group)}`,
	);
	assert.deepEqual(failures, []);
	assert.ok(anonymousBytes(member) < mebibytes * MEBIBYTE);
	assert.equal(group?.killed ?? 0, 0);
	assert.equal(
		(await member.client.range(MANY_KEYS_RANGE.from, { rangeEnd: MANY_KEYS_RANGE.end, countOnly: true, deadlineMs: DEADLINE_MS })).count,
		KEYS,
	);
	assert.deepEqual(await member.stop(), { code: 0, signal: null });
}

/** Runs a closed loop per client, which checks that it reads back what it put. */
async function load(member: Member): Promise<{ readonly requests: number; readonly failures: readonly string[] }> {
	const failures: string[] = [];
	let requests = 0;
	const end = performance.now() + 1_000 * SECONDS;
	const one = async (name: number): Promise<void> => {
		const client = new KvClient(member.clientUrl);
		for (let n = 0; performance.now() < end; n++) {
			const key = manyKey((name + n * CLIENTS) % KEYS);
			try {
				await client.put(key, `${name} ${n} ${'x'.repeat(200)}`, DEADLINE_MS);
				const { kvs } = await client.range(key, { deadlineMs: DEADLINE_MS });
				assert.ok(kvs[0]?.value.startsWith(`${name} ${n} `), `${key} reads ${kvs[0]?.value} after ${name} ${n}`);
				requests += 2;
				if ((name + n) % LIST_EVERY === 0) {
					await client.range(key, { rangeEnd: MANY_KEYS_RANGE.end, limit: PAGE_KEYS, deadlineMs: DEADLINE_MS });
					requests += 1;
				}
			} catch (error) {
				failures.push(String(error));
				await delay(100);
			}
		}
		client.close();
	};
	await Promise.all(Array.from({ length: CLIENTS }, (_, name) => one(name)));
	return { requests, failures: failures.slice(0, 10) };
}

/** Excludes mapped files, whose pages the kernel can reclaim. */
function anonymousBytes(member: Member): number {
	return 1_024 * Number(/RssAnon:\s+(\d+) kB/.exec(readFileSync(`/proc/${member.pid}/status`, 'utf8'))?.[1] ?? 0);
}

function describeMemory(member: Member, group: MemoryGroup | null): string {
	const peak = group === null ? 'no limit could be set' : `${Math.round(group.peakBytes / MEBIBYTE)} MiB at peak including file pages`;
	return `${Math.round(anonymousBytes(member) / MEBIBYTE)} MiB of anonymous memory at the end, ${peak}`;
}
