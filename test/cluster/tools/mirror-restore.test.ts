/**
 * Runs the commands of docs/how-to/mirror.md verbatim, except for the addresses, and checks what the page promises after a restore of either cluster.
 * Each test ends by comparing the keys and values of the two clusters.
 */
// Tier: extended
// Needs: linux
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { eventually } from '../../support/eventually.ts';
import { blockWith } from '../../support/manual/shell-pages.ts';
import { type Member, quorateCommand, startEtcd, startMember } from '../../support/members/member.ts';
import { startEtcdProxy, startProxy } from '../../support/members/proxies.ts';
import { restoreMember, saveSnapshot } from '../../support/members/restore-member.ts';
import { type RunResult, run } from '../../support/processes/run.ts';
import { ServerProcess } from '../../support/processes/server-process.ts';

const PAGE = readFileSync(new URL('../../../docs/how-to/mirror.md', import.meta.url), 'utf8');
/** The background verification runs at least once a minute. */
const EQUAL_WITHIN_MS = 120_000;

class Pair {
	readonly source: Member;
	readonly destination: Member;
	mirror: ServerProcess;
	readonly #sourceUrl: string;

	constructor(source: Member, destination: Member, sourceUrl: string) {
		this.source = source;
		this.destination = destination;
		this.#sourceUrl = sourceUrl;
		this.mirror = this.mirrorWith([]);
	}

	mirrorWith(more: readonly string[]): ServerProcess {
		const command = this.#commandFromPage('quorate mirror --endpoints', more);
		return new ServerProcess({ name: 'mirror', ...command, env: {}, isReady: (line) => line.startsWith('following') });
	}

	status(): Promise<RunResult> {
		const { command, args } = this.#commandFromPage('quorate mirror --status', []);
		return run(command, args);
	}

	/** Runs the mirror until it exits by itself. */
	runMirror(): Promise<RunResult> {
		return run(this.mirror.spec.command, this.mirror.spec.args);
	}

	/**
	 * Expects the running mirror to exit and to leave the `held` keys as they are, and then follows the remedy that it names. New keys may arrive,
	 * because etcd's proxy keeps the watch open during a restore.
	 */
	async refusesUntilReplaced(held: Readonly<Record<string, string>>): Promise<void> {
		const left = async (): Promise<unknown> => Object.fromEntries(Object.entries(await contentOf(this.destination)).filter(([key]) => key in held));
		const hasActed = async (): Promise<boolean> => /^Error/m.test(this.mirror.tail()) || !isDeepStrictEqual(await left(), held);
		await eventually(hasActed, { what: 'the mirror to exit', withinMs: EQUAL_WITHIN_MS });
		assert.deepEqual(await left(), held);
		assert.equal((await this.mirror.ended).code, 1);
		assert.match(this.mirror.tail(), /--replace/);
		this.mirror = this.mirrorWith(['--replace']);
		await this.mirror.start();
		await this.becomesEqual();
	}

	async becomesEqual(): Promise<void> {
		const wanted = await contentOf(this.source);
		const isEqual = async (): Promise<boolean> => JSON.stringify(await contentOf(this.destination)) === JSON.stringify(wanted);
		await eventually(isEqual, { what: 'equal keys', withinMs: EQUAL_WITHIN_MS }).catch(() => {});
		assert.deepEqual(await contentOf(this.destination), wanted, this.mirror.tail());
	}

	#commandFromPage(text: string, more: readonly string[]) {
		const line = blockWith(PAGE, text)
			.replaceAll(/http:\/\/10\.0\.0\.\d:2379/g, this.#sourceUrl)
			.replace('http://10.1.0.1:2379', this.destination.clientUrl);
		return quorateCommand([...line.split(' ').slice(1), ...more], 'launcher');
	}
}

async function contentOf({ client }: Member): Promise<Readonly<Record<string, string>>> {
	const { kvs } = await client.range('/app/', { rangeEnd: '/app0' });
	return Object.fromEntries(kvs.map(({ key, value }) => [key, value]));
}

interface Topology {
	readonly source: typeof startMember;
	readonly proxy?: typeof startProxy;
}

/** Starts a source with /app/a and /app/b, and a mirror that has copied them. */
async function startPair(t: TestContext, topology: Topology): Promise<Pair> {
	const [source, destination] = await Promise.all([topology.source(), startEtcd()]);
	const proxy = await topology.proxy?.({ endpoints: [source.clientUrl] });
	const pair = new Pair(source, destination, (proxy ?? source).clientUrl);
	t.after(async () => {
		source.client.close();
		destination.client.close();
		await Promise.all([pair.mirror, proxy, source, destination].map((server) => server?.kill()));
	});
	await source.client.put('/app/a', '1');
	await source.client.put('/app/b', '1');
	await pair.mirror.start();
	return pair;
}

/** Both histories write the same keys at the same revisions. Only the values differ, and the second history is longer. */
async function forkSource(pair: Pair, beforeRestore: () => unknown): Promise<void> {
	const { source } = pair;
	const snapshot = await saveSnapshot(source);
	await source.client.put('/app/a', 'abandoned');
	await pair.becomesEqual();
	await beforeRestore();
	await restoreMember(source, [snapshot]);
	await source.client.put('/app/a', 'restored');
	await source.client.put('/app/c', 'restored');
}

function assertRefused({ code, stdout, stderr }: RunResult, reason: RegExp): void {
	assert.deepEqual({ code, isInStep: stdout.includes(' 0 revisions behind') }, { code: 1, isInStep: false });
	assert.match(stderr, reason);
}

test('mirror: page: start, resume, status and the switch to the mirror', async (t) => {
	const pair = await startPair(t, { source: startMember });
	const { source, destination, mirror } = pair;
	assert.ok(mirror.lines.includes(blockWith(PAGE, 'a new mirror').split('\n')[0] ?? ''), mirror.tail());
	await mirror.stop();
	await source.client.delete('/app/a');
	await source.client.put('/app/c', '1');
	const lagging = await pair.status();
	assert.deepEqual([lagging.code, lagging.stdout.split(';')[0]], [0, 'at revision 3, 2 revisions behind']);
	await mirror.start();
	assert.equal(mirror.lines.filter((line) => line.includes('comparing')).length, 1, 'only the first start compares');
	await eventually(async () => (await pair.status()).stdout.includes(', 0 revisions behind'), { what: 'the status for the switch' });
	assert.equal((await mirror.stop()).code, 0);
	assert.deepEqual(await contentOf(destination), await contentOf(source));
	// The clients have switched, and the mirror is started by mistake.
	await destination.client.put('/app/b', 'only here');
	assertRefused(await pair.runMirror(), /another client has written to the mirrored keys/);
	assert.deepEqual(await contentOf(destination), { '/app/b': 'only here', '/app/c': '1' });
});

const TOPOLOGIES: Readonly<Record<string, Topology>> = {
	quorate: { source: startMember },
	etcd: { source: startEtcd },
	'quorate behind its proxy': { source: startMember, proxy: startProxy },
	"etcd behind etcd's proxy": { source: startEtcd, proxy: startEtcdProxy },
};

for (const [name, topology] of Object.entries(TOPOLOGIES)) {
	test(`mirror: restore: ${name} is already past the mirror's revision when the running mirror reconnects`, async (t) => {
		const pair = await startPair(t, topology);
		await forkSource(pair, () => pair.mirror.pause());
		pair.mirror.resume();
		await pair.refusesUntilReplaced({ '/app/a': 'abandoned', '/app/b': '1' });
		await pair.source.client.put('/app/d', 'later');
		await pair.becomesEqual();
	});
}

test('mirror: restore: the status of a stopped mirror fails, and so does its next start', async (t) => {
	const pair = await startPair(t, { source: startEtcd });
	await forkSource(pair, () => pair.mirror.stop());
	assertRefused(await pair.status(), /the source was restored/);
	assertRefused(await pair.runMirror(), /the source's history has changed/);
});

test('mirror: restore: a restored destination catches up even though the source is idle', async (t) => {
	const pair = await startPair(t, { source: startEtcd });
	const snapshot = await saveSnapshot(pair.destination);
	await pair.source.client.delete('/app/a');
	await pair.becomesEqual();
	await restoreMember(pair.destination, [snapshot]);
	await pair.becomesEqual();
});

test('mirror: restore: a source that has lost its data empties the destination only with --replace', async (t) => {
	const pair = await startPair(t, { source: startEtcd });
	await restoreMember(pair.source, null);
	assertRefused(await pair.status(), /the source was restored/);
	await pair.refusesUntilReplaced({ '/app/a': '1', '/app/b': '1' });
});

test('mirror: restore: a source that has lost its data and has taken a write is refused, also after a start with --replace', async (t) => {
	const pair = await startPair(t, { source: startMember });
	await pair.mirror.stop();
	pair.mirror = pair.mirrorWith(['--replace']);
	await pair.mirror.start();
	pair.mirror.pause();
	await restoreMember(pair.source, null);
	await pair.source.client.put('/app/c', '1');
	pair.mirror.resume();
	await pair.refusesUntilReplaced({ '/app/a': '1', '/app/b': '1' });
});

test("mirror: restore: a source that has lost its data stays refused after it has compacted the mirror's revision", async (t) => {
	const pair = await startPair(t, { source: startEtcd });
	await restoreMember(pair.source, null);
	assert.equal((await pair.mirror.ended).code, 1);
	for (let i = 0; i < 5; i++) {
		await pair.source.client.put('/app/a', 'heartbeat');
	}
	await pair.source.client.compact(await pair.source.client.put('/app/b', 'default'));
	pair.mirror = pair.mirrorWith([]);
	const again = pair.mirror.start().catch(() => {});
	await pair.refusesUntilReplaced({ '/app/a': '1', '/app/b': '1' });
	await again;
});

test('mirror: restore: a refusal ends when the right source returns, and a later compaction of replaced keys is followed', async (t) => {
	const pair = await startPair(t, { source: startEtcd });
	const snapshot = await saveSnapshot(pair.source);
	await restoreMember(pair.source, null);
	assert.equal((await pair.mirror.ended).code, 1);
	await restoreMember(pair.source, [snapshot]);
	await pair.mirror.start();
	await pair.mirror.stop();
	await pair.source.client.delete('/app/a');
	await pair.source.client.delete('/app/b');
	await pair.source.client.compact(await pair.source.client.put('/app/c', '1'));
	await pair.mirror.start();
	await pair.becomesEqual();
});

test('mirror: restore: a source that was restored with a small bump is not taken for a compacted one', async (t) => {
	const pair = await startPair(t, { source: startMember });
	const snapshot = await saveSnapshot(pair.source);
	await pair.source.client.put('/app/c', 'only in the destination');
	await pair.becomesEqual();
	await restoreMember(pair.source, [snapshot], ['--bump-revision=1000', '--mark-compacted']);
	await pair.refusesUntilReplaced({ '/app/a': '1', '/app/b': '1', '/app/c': 'only in the destination' });
});

test('mirror: writes to the destination during an outage survive a compaction of the source', async (t) => {
	const pair = await startPair(t, { source: startEtcd });
	await pair.mirror.stop();
	await pair.destination.client.put('/app/c', 'only here');
	await pair.source.client.compact(await pair.source.client.put('other', '1'));
	const again = pair.mirror.start().catch(() => {});
	await pair.refusesUntilReplaced({ '/app/a': '1', '/app/b': '1', '/app/c': 'only here' });
	await again;
});

test('mirror: a deletion that etcd 3.4 drops by a compaction at its own revision still arrives', async (t) => {
	const pair = await startPair(t, { source: startEtcd });
	const { client } = pair.source;
	await pair.mirror.stop();
	await client.delete('/app/a');
	await client.compact((await client.status()).revision);
	await client.put('/app/c', '1');
	await pair.mirror.start();
	await pair.becomesEqual();
});
