import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FatalError } from '../../../../src/base/exit-codes.ts';
import { STORE_TREE_NAMES, TREE } from '../../../../src/base/store-trees.ts';
import { encodeTune, executeTune, tunedElection } from '../../../../src/state/members/tuning-record.ts';
import fc from '../../../support/fast-check.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';

const KEY = Buffer.from('tuning');

function emptyStore(): MemoryEngine {
	return new MemoryEngine(STORE_TREE_NAMES);
}

test('members: tuning record: the last applied value is read back', () => {
	const engine = emptyStore();
	assert.equal(engine.read(tunedElection), null);
	for (const milliseconds of [150, 5_000, 1, 50_000]) {
		assert.equal(
			engine.write((view) => executeTune(view, encodeTune(milliseconds))),
			true,
		);
		assert.equal(engine.read(tunedElection), milliseconds);
	}
});

test('members: tuning record: an invalid body never throws and leaves the record unchanged', async () => {
	const engine = emptyStore();
	engine.write((view) => executeTune(view, encodeTune(300)));
	await fc.assert(
		fc.property(fc.oneof(fc.uint8Array({ maxLength: 8 }), fc.constantFrom(Uint8Array.of(0, 0, 0, 0), Uint8Array.of(0, 0, 0xc3, 0x51))), (body) => {
			const before = engine.read(tunedElection);
			const milliseconds = body.length === 4 ? Buffer.from(body).readUInt32BE() : 0;
			const isOne = milliseconds > 0 && milliseconds <= 50_000;
			assert.equal(
				engine.write((view) => executeTune(view, body)),
				isOne,
			);
			assert.equal(engine.read(tunedElection), isOne ? milliseconds : before);
		}),
		{ numRuns: 1_000 },
	);
});

test('members: tuning record: a corrupt record is fatal', () => {
	for (const damage of [(bytes: Uint8Array) => bytes.subarray(1), (bytes: Uint8Array) => bytes.map((byte, i) => (i === 7 ? byte ^ 1 : byte))]) {
		const engine = emptyStore();
		engine.write((view) => executeTune(view, encodeTune(300)));
		engine.write((view) => view.put(TREE.meta, KEY, damage(view.get(TREE.meta, KEY) ?? assert.fail('no record'))));
		assert.throws(
			() => engine.read(tunedElection),
			(error) => error instanceof FatalError && error.reason === 'store_damaged',
		);
	}
});
