/** Compares the v2 tree with the naive model, and covers what the model cannot: long names, deep paths, corrupt records and arbitrary bytes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReadView } from '../../../../src/base/engine.ts';
import { FatalError } from '../../../../src/base/exit-codes.ts';
import { STORE_TREE_NAMES, TREE } from '../../../../src/base/store-trees.ts';
import { EVENTS_KEPT, readEvents } from '../../../../src/state/v2/event-history.ts';
import { executeV2 } from '../../../../src/state/v2/execute.ts';
import { encodeV2Sync, executeV2Sync } from '../../../../src/state/v2/expiry.ts';
import { openV2, V2Listing } from '../../../../src/state/v2/read.ts';
import { encodeV2Request, V2_OPERATION, type V2Request } from '../../../../src/state/v2/request-codec.ts';
import { decodeV2Response, encodeFailure } from '../../../../src/state/v2/response-codec.ts';
import fc from '../../../support/fast-check.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';
import { type NaiveRequest, NaiveTree } from './naive-tree.ts';

const CONTEXT = { index: 7, term: 2 };
const NOW = Date.UTC(2026, 1, 3, 4, 5, 6, 789);
const text = new TextEncoder();
const NOTHING = new Uint8Array(0);

function v2(operation: keyof typeof V2_OPERATION, path: string | Uint8Array, fields: Partial<V2Request> = {}): V2Request {
	const bytes = typeof path === 'string' ? text.encode(path) : path;
	const compares = { prevValue: NOTHING, prevIndex: 0n };
	const defaults = { directory: false, recursive: false, value: NOTHING, ...compares, quiet: false, refresh: false, now: NOW, expiration: 0 };
	return { operation: V2_OPERATION[operation], path: bytes, ...defaults, ...fields };
}

class Tree {
	readonly engine = new MemoryEngine(STORE_TREE_NAMES);

	run(request: V2Request): { status: number; json: string } {
		const body = encodeV2Request(request);
		return decodeResponse(this.engine.write((view) => executeV2(view, body, CONTEXT)));
	}

	get(path: string | Uint8Array, recursive = false): { status: number; json: string } {
		const bytes = typeof path === 'string' ? text.encode(path) : path;
		return this.engine.read((view) => {
			const found = openV2(view, { path: bytes, recursive, now: NOW });
			return found instanceof V2Listing ? { status: 200, json: printed(found) } : decodeResponse(encodeFailure(found, CONTEXT));
		});
	}

	/** Expires nodes up to `cutoff` and returns their paths, taken from the events after index `before`. */
	expire(cutoff: number, before: number): string[] {
		assert.deepEqual([...(this.engine.write((view) => executeV2Sync(view, encodeV2Sync(cutoff))) ?? [])], [0]);
		return this.engine.read((view) => {
			const events = readEvents(view, before + 1, EVENTS_KEPT);
			assert.ok(events.every(({ action, prevNode }) => action === 'expire' && (prevNode?.expiration ?? 0) > 0));
			return events.map(({ node }) => new TextDecoder().decode(node.path));
		});
	}

	/** Counts the node records, excluding the tree's state record. */
	records(): number {
		let count = 0;
		this.engine.read((view) => view.scan(TREE.v2, Uint8Array.of(0, 0, 0, 0, 0, 1), null, () => count++ >= 0));
		return count;
	}
}

/** Uses chunks so small that the test listings need several. */
function printed(listing: V2Listing, bytesMax = 100): string {
	const chunks: Uint8Array[] = [];
	for (let chunk = listing.print(bytesMax); chunk !== null; chunk = listing.print(bytesMax)) {
		chunks.push(chunk);
	}
	return Buffer.concat(chunks).toString();
}

function decodeResponse(bytes: Uint8Array): { status: number; json: string } {
	const response = decodeV2Response(bytes);
	return { status: response.status, json: new TextDecoder().decode(response.body) };
}

function keysOf(json: string): string[] {
	const { node } = JSON.parse(json) as { node: { nodes?: { key: string }[] } };
	return (node.nodes ?? []).map((child) => child.key);
}

const OPERATION = {
	set: 'set',
	create: 'create',
	post: 'create_in_order',
	update: 'update',
	cas: 'compare_and_swap',
	delete: 'delete',
	cad: 'compare_and_delete',
} as const;

const someName = fc.constantFrom('a', 'b', '_h', 'ab');
const somePath = fc.array(someName, { maxLength: 4 }).map((names) => names.map((name) => `/${name}`).join(''));
const someRequest: fc.Arbitrary<NaiveRequest> = fc.record({
	verb: fc.constantFrom('set', 'set', 'create', 'post', 'update', 'cas', 'delete', 'cad'),
	path: somePath,
	dir: fc.boolean(),
	recursive: fc.boolean(),
	value: fc.constantFrom('', 'x', 'y'),
	prevValue: fc.constantFrom('', 'x'),
	prevIndex: fc.integer({ min: 0, max: 12 }),
	expiration: fc.constantFrom(0, 0, NOW - 2_500, NOW, NOW + 1, NOW + 1_000, NOW + 1_001),
	refresh: fc.constantFrom(false, false, true),
});
const someCutoff = fc.constantFrom(NOW - 3_000, NOW - 1, NOW, NOW + 1_000, NOW + 2_000);

test('v2: tree: any sequence of mutations and expiries yields the same responses and listings as the naive tree', async () => {
	await fc.assert(
		fc.property(fc.array(fc.oneof({ weight: 6, arbitrary: someRequest }, someCutoff), { maxLength: 40 }), (requests) => {
			const tree = new Tree();
			const naive = new NaiveTree(NOW);
			for (const request of requests) {
				if (typeof request === 'number') {
					const before = naive.index;
					const expired = naive.sync(request);
					assert.deepEqual(tree.expire(request, before), expired);
					continue;
				}
				const fields = {
					directory: request.dir,
					recursive: request.recursive,
					value: text.encode(request.value),
					prevValue: text.encode(request.prevValue),
					prevIndex: BigInt(request.prevIndex),
					expiration: request.expiration,
					refresh: request.refresh,
				};
				const got = tree.run(v2(OPERATION[request.verb], request.path, fields));
				const wanted = naive.run(request);
				assert.deepEqual({ status: got.status, body: JSON.parse(got.json) }, wanted, JSON.stringify(request));
				const listed = tree.get('', true);
				assert.deepEqual({ status: listed.status, body: JSON.parse(listed.json) }, naive.get('', true));
				const one = tree.get(request.path);
				assert.deepEqual({ status: one.status, body: JSON.parse(one.json) }, naive.get(request.path, false));
			}
		}),
		{ numRuns: 300 },
	);
});

test('v2: tree: a name longer than an engine key is stored, listed in order and removed without a trace', () => {
	const tree = new Tree();
	const long = 'n'.repeat(1_024);
	const names = [`${long}`, `${long}${long}tail`, `${long}a`, `${long}b`, 'm', `${long.slice(0, 1_023)}o`, 'o'];
	for (const name of names) {
		assert.equal(tree.run(v2('set', `/d/${name}`)).status, 201);
	}
	const sorted = [...names].sort().map((name) => `/d/${name}`);
	assert.deepEqual(keysOf(tree.get('/d').json), sorted);
	for (const name of names) {
		assert.equal(tree.get(`/d/${name}`).status, 200);
		assert.equal(tree.run(v2('delete', `/d/${name}`)).status, 200);
	}
	assert.equal(tree.run(v2('delete', '/d', { directory: true })).status, 200, 'the directory is empty');
	assert.equal(tree.records(), 0, 'nothing is left');
});

test('v2: tree: removing a directory removes everything below it, including hidden and long names, and uses one index', () => {
	const tree = new Tree();
	for (let i = 0; i < 2_500; i++) {
		tree.run(v2('set', `/d/${i % 7}/_${i}`));
	}
	tree.run(v2('set', `/d/${'x'.repeat(5_000)}/y`));
	const before = JSON.parse(tree.run(v2('set', '/other')).json) as { node: { modifiedIndex: number } };
	const after = JSON.parse(tree.run(v2('delete', '/d', { recursive: true })).json) as { node: { modifiedIndex: number } };
	assert.equal(after.node.modifiedIndex, before.node.modifiedIndex + 1);
	assert.equal(tree.records(), 1, 'only /other');
});

test('v2: tree: a directory of several pages lists every child once and in order', () => {
	const tree = new Tree();
	const names = Array.from({ length: 2_300 }, (_, i) => `/d/${String(i).padStart(5, '0')}`);
	for (const name of names.toReversed()) {
		tree.run(v2('set', name));
	}
	assert.deepEqual(keysOf(tree.get('/d').json), names);
});

test('v2: tree: a path of thousands of levels is written, listed and removed without exhausting the stack', () => {
	const tree = new Tree();
	const path = '/p'.repeat(4_000);
	assert.equal(tree.run(v2('set', path, { value: text.encode('deep') })).status, 201);
	assert.match(tree.get('', true).json, /"value":"deep"/);
	assert.equal(tree.run(v2('delete', '/p', { recursive: true })).status, 200);
	assert.equal(tree.records(), 0);
});

test('v2: tree: names and values with arbitrary bytes stay distinct and are escaped as in Go', () => {
	const tree = new Tree();
	const bad = Uint8Array.of(0x2f, 0xff, 0x00, 0x41);
	assert.equal(tree.run(v2('set', bad, { value: Uint8Array.of(0xe2, 0x80, 0x41) })).status, 201);
	assert.equal(tree.run(v2('create', Uint8Array.of(0x2f, 0xfe, 0x00, 0x41))).status, 201, 'another byte is another key');
	assert.match(tree.get(bad).json, /"key":"\/\\ufffd\\u0000A","value":"\\ufffd\\ufffdA"/);
});

test('v2: tree: noValueOnSuccess leaves only the action, and does not affect errors', () => {
	const tree = new Tree();
	assert.equal(tree.run(v2('set', '/a', { quiet: true })).json, '{"action":"set"}\n');
	assert.match(tree.run(v2('create', '/a', { quiet: true })).json, /"errorCode":105/);
});

test('v2: tree: a corrupt record is fatal instead of being returned', () => {
	const tree = new Tree();
	tree.run(v2('set', '/a', { value: text.encode('value') }));
	tree.engine.write((view) => {
		const found: [Uint8Array, Uint8Array][] = [];
		view.scan(TREE.v2, NOTHING, null, (key, value) => {
			found.push([key.slice(), value.slice()]);
			return true;
		});
		for (const [key, value] of found.slice(1)) {
			value[value.length - 1] = (value[value.length - 1] as number) ^ 1;
			view.put(TREE.v2, key, value);
		}
	});
	assert.throws(() => tree.get('/a'), FatalError);
});

test('v2: execute: any body gets a response, and a rejected body does not change the tree', async () => {
	const tree = new Tree();
	await fc.assert(
		fc.property(fc.uint8Array({ maxLength: 60 }), fc.constantFrom(0, 1), fc.integer({ min: 0, max: 9 }), (bytes, version, operation) => {
			const body = Uint8Array.of(version, operation, ...bytes);
			const records = tree.records();
			const response = decodeV2Response(tree.engine.write((view) => executeV2(view, body, CONTEXT)));
			JSON.parse(new TextDecoder().decode(response.body));
			assert.ok(response.status < 400 || tree.records() === records);
		}),
	);
});

test('v2: tree: reading stops when a listing exceeds the size limit', () => {
	const tree = new Tree();
	for (let i = 0; i < 4; i++) {
		tree.run(v2('set', `/large/${i}`, { value: new Uint8Array(1_000).fill(0x78) }));
	}
	const open = (bytesMax: number) =>
		tree.engine.read((view) => openV2(view, { path: text.encode('/large'), recursive: true, now: NOW }).printWhole(bytesMax));
	assert.equal(open(3_000), null);
	assert(open(10_000) instanceof Uint8Array);
});

test('v2: tree: a large listing is read lazily and equals the listing read at once', () => {
	const tree = new Tree();
	const nodes = 2_000;
	for (let i = 0; i < nodes; i++) {
		tree.run(v2('set', `/large/${i % 2}/${i}`, { value: text.encode(`${i}`) }));
	}
	const read = { path: text.encode('/large'), recursive: true, now: NOW };
	const whole = tree.engine.read((view) => openV2(view, read).printWhole(Number.POSITIVE_INFINITY));
	const view = tree.engine.pin();
	let records = 0;
	const counted: ReadView = {
		get: (...args) => view.get(...args),
		scanBack: (...args) => view.scanBack(...args),
		scan: (of, lo, hi, visit) =>
			view.scan(of, lo, hi, (key, value) => {
				records += 1;
				return visit(key, value);
			}),
	};
	const large = openV2(counted, read);
	assert(large instanceof V2Listing);
	const chunks = [large.print(1)];
	assert.ok(records < nodes / 2, `${records} records read for the first chunk`);
	// A concurrent write must not appear in any chunk.
	tree.run(v2('delete', '/large/1/1', {}));
	for (let chunk = large.print(1_000); chunk !== null; chunk = large.print(1_000)) {
		chunks.push(chunk);
	}
	view.release();
	assert.deepEqual(Buffer.concat(chunks.filter((chunk) => chunk !== null)), Buffer.from(whole));
});

test('v2: tree: a deep listing is the same for every size of piece', () => {
	const tree = new Tree();
	for (let depth = 1; depth <= 20; depth++) {
		tree.run(v2('set', `${'/d'.repeat(depth)}/a`));
		tree.run(v2('set', `${'/d'.repeat(depth)}/e/z`));
	}
	const piecesOf = (bytesMax: number): string =>
		tree.engine.read((view) => printed(openV2(view, { path: text.encode('/d'), recursive: true, now: NOW }), bytesMax));
	const whole = piecesOf(Number.POSITIVE_INFINITY);
	const leavesOf = (node): string[] => (node.dir ? node.nodes.flatMap(leavesOf) : [node.key]);
	const directories = Array.from({ length: 20 }, (_, i) => '/d'.repeat(i + 1));
	assert.deepEqual(leavesOf(JSON.parse(whole).node), directories.flatMap((path) => [`${path}/a`, `${path}/e/z`]).sort());
	for (let bytesMax = 1; bytesMax < whole.length; bytesMax += 37) {
		assert.equal(piecesOf(bytesMax), whole);
	}
});

test("v2: tree: a directory TTL set by etcd is ordered by the directory's modifiedIndex, which is all that etcd's snapshots record", () => {
	const [etcds, ours] = [true, false].map((isFromEtcd) => {
		const tree = new Tree();
		tree.run(v2('set', '/directory', { directory: true }));
		tree.run(v2('set', '/file', { expiration: NOW + 1 }));
		tree.run(v2('update', '/directory', { directory: true, expiration: NOW + 1, isFromEtcd }));
		return tree.expire(NOW + 1, 6);
	});
	assert.deepEqual({ etcds, ours }, { etcds: ['/directory', '/file'], ours: ['/file', '/directory'] });
});

test('v2: tree: a files-only update rejects a directory and consumes no index', () => {
	const tree = new Tree();
	tree.run(v2('set', '/directory', { directory: true }));
	const before = tree.get('/directory');
	const { status, json } = tree.run(v2('update', '/directory', { directory: true, expiration: NOW + 1_000, filesOnly: true }));
	const { errorCode, index } = JSON.parse(json);
	assert.deepEqual([status, errorCode, index], [403, 102, JSON.parse(before.json).node.modifiedIndex]);
	assert.deepEqual(tree.get('/directory'), before);
});
