/** Tests the log encoding of v2 mutations, in the current format and in version 1. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeV2Request, encodeV2Request, V2_OPERATION, type V2Request } from '../../../../src/state/v2/request-codec.ts';
import fc from '../../../support/fast-check.ts';

const text = new TextEncoder();
const some = fc.uint8Array({ maxLength: 20 });
const time = fc.integer({ min: 0, max: 2 ** 48 - 1 });
const request: fc.Arbitrary<V2Request> = fc.record({
	operation: fc.constantFrom(...Object.values(V2_OPERATION)),
	path: some,
	directory: fc.boolean(),
	recursive: fc.boolean(),
	value: some,
	prevValue: some,
	prevIndex: fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }),
	quiet: fc.boolean(),
	refresh: fc.boolean(),
	now: time,
	expiration: time,
});

test('v2: request: every request survives a round trip', async () => {
	await fc.assert(fc.property(request, (each) => assert.deepEqual(decodeV2Request(encodeV2Request(each)), { ...each })));
});

test('v2: request: version 1, which has no time or TTL, is decoded correctly', () => {
	const wanted: V2Request = {
		operation: V2_OPERATION.compare_and_swap,
		path: text.encode('/a/b'),
		directory: false,
		recursive: false,
		value: text.encode('new'),
		prevValue: text.encode('old'),
		prevIndex: 7n,
		quiet: true,
		refresh: false,
		now: 0,
		expiration: 0,
	};
	const now = encodeV2Request(wanted);
	const before = Uint8Array.from([1, ...now.subarray(1, 11), ...now.subarray(17)]);
	assert.deepEqual(decodeV2Request(before), wanted);
});

test('v2: request: an unknown version or truncated input decodes to null', () => {
	const bytes = encodeV2Request({
		operation: V2_OPERATION.set,
		path: text.encode('/a'),
		directory: false,
		recursive: false,
		value: new Uint8Array(0),
		prevValue: new Uint8Array(0),
		prevIndex: 0n,
		quiet: false,
		refresh: false,
		now: 1,
		expiration: 2,
	});
	for (let length = 0; length < bytes.length; length++) {
		assert.equal(decodeV2Request(bytes.subarray(0, length)), null, `${length} bytes`);
	}
	assert.equal(decodeV2Request(Uint8Array.from([3, ...bytes.subarray(1)])), null);
});
