/**
 * Streams v2 events from a follower while the follower is paused for hundreds of writes and the leader is killed. No event may be missed or
 * duplicated.
 */
// Tier: extended
// Placement: own
import assert from 'node:assert/strict';
import { type ClientRequest, request } from 'node:http';
import { test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { type Cluster, withCluster } from '../../support/members/cluster.ts';
import type { Member } from '../../support/members/member.ts';

const FLAGS = { 'v2-write-routing': 'forward' };
const WRITES = 200;
const AT_A_TIME = 20;

class Stream {
	readonly indexes: number[] = [];
	isOver = false;
	readonly #request: ClientRequest;
	#unfinished = '';

	private constructor(sent: ClientRequest) {
		this.#request = sent;
	}

	static open(member: Member): Promise<Stream> {
		return new Promise((resolve, reject) => {
			const sent = request(`${member.clientUrl}/v2/keys/streamed?wait=true&stream=true&recursive=true`);
			const stream = new Stream(sent);
			sent.on('error', reject);
			sent.on('response', (response) => {
				response.setEncoding('utf8');
				response.on('data', (text: string) => stream.#onData(text));
				response.on('close', () => {
					stream.isOver = true;
				});
				resolve(stream);
			});
			sent.end();
		});
	}

	close(): void {
		this.#request.destroy();
	}

	#onData(text: string): void {
		const lines = (this.#unfinished + text).split('\n');
		this.#unfinished = lines.pop() ?? '';
		this.indexes.push(...lines.map((line) => (JSON.parse(line) as { node: { modifiedIndex: number } }).node.modifiedIndex));
	}
}

/** Makes `count` acknowledged writes through any running member. Returns their highest index. */
async function writeAll(cluster: Cluster, count: number): Promise<number> {
	const indexes: number[] = [];
	for (let i = 0; i < count; i += AT_A_TIME) {
		indexes.push(...(await Promise.all(Array.from({ length: AT_A_TIME }, (_, k) => write(cluster, i + k)))));
	}
	return Math.max(...indexes);
}

function write(cluster: Cluster, number: number): Promise<number> {
	const headers = { 'content-type': 'application/x-www-form-urlencoded' };
	const attempt = async (): Promise<number | null> => {
		const [member] = cluster.awake;
		const response = await fetch(`${member?.clientUrl}/v2/keys/streamed/${number % 7}`, { method: 'PUT', headers, body: `value=${number}` });
		await response.arrayBuffer();
		return response.ok ? Number(response.headers.get('x-etcd-index')) : null;
	};
	return eventually(attempt, { what: `write ${number} to be acknowledged` });
}

/** Asserts that the stream delivered every index from its first one to `last`. */
async function assertNoGaps(stream: Stream, last: number): Promise<void> {
	await eventually(() => stream.isOver || stream.indexes.at(-1) === last, { what: `event ${last}` });
	const [first = 0] = stream.indexes;
	assert.ok(!stream.isOver, 'the stream is still open');
	assert.deepEqual(
		stream.indexes,
		Array.from({ length: last - first + 1 }, (_, i) => first + i),
	);
}

test("cluster: v2 watch: a follower's stream survives a pause of the follower and the death of the leader", async () => {
	await withCluster(3, { flags: FLAGS }, async (cluster) => {
		const follower = await cluster.follower();
		const stream = await Stream.open(follower);
		try {
			await assertNoGaps(stream, await writeAll(cluster, 20));
			follower.pause();
			// The paused member may have become the leader in the meantime.
			await cluster.leader();
			const last = await writeAll(cluster, WRITES);
			follower.resume();
			await assertNoGaps(stream, last);
			const leader = await cluster.leader();
			await leader.kill('SIGKILL');
			// A write sent before a new leader is elected would wait until it times out with an unknown outcome.
			await cluster.leader();
			await assertNoGaps(stream, await writeAll(cluster, 20));
		} finally {
			stream.close();
		}
	});
});
