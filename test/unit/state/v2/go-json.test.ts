/** Tests string escaping against output recorded from Debian's etcd 3.4.23. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { goJsonString } from '../../../../src/state/v2/go-json.ts';
import fc from '../../../support/fast-check.ts';

const text = new TextEncoder();

test('v2: go-json: control characters, HTML and line separators are escaped as Go escapes them', () => {
	const value = '\u0001\b\f\u001f\u007f<>&\u2028\u2029"\\\n\r\t/\\b\\f';
	const wanted = '"\\u0001\\u0008\\u000c\\u001f\u007f\\u003c\\u003e\\u0026\\u2028\\u2029\\"\\\\\\n\\r\\t/\\\\b\\\\f"';
	assert.equal(goJsonString(text.encode(value)), wanted);
});

test('v2: go-json: each byte that is not UTF-8 becomes one replacement escape', () => {
	const bytes = Uint8Array.of(0xff, 0xfe, 0xe2, 0x80, 0x78, 0xed, 0xa0, 0x80, 0xc0, 0xaf, 0xf4, 0x90, 0x80, 0x80, 0xc3);
	assert.equal(goJsonString(bytes), `"${'\\ufffd'.repeat(4)}x${'\\ufffd'.repeat(10)}"`);
});

test('v2: go-json: a real U+FFFD and a byte order mark stay as they are', () => {
	assert.equal(goJsonString(text.encode('\ufeffa\ufffd')), '"\ufeffa\ufffd"');
});

test('v2: go-json: text survives a round trip, and arbitrary bytes yield valid JSON', async () => {
	await fc.assert(
		fc.property(fc.string({ unit: 'binary' }), (value) => {
			assert.equal(JSON.parse(goJsonString(text.encode(value))), value);
		}),
	);
	await fc.assert(
		fc.property(fc.uint8Array(), (bytes) => {
			assert.equal(typeof JSON.parse(goJsonString(bytes)), 'string');
		}),
	);
});

test('v2: go-json: a string that outgrows the buffer is escaped whole', () => {
	assert.equal(goJsonString(text.encode('a<\u00e9'.repeat(50_000))), `"${'a\\u003c\u00e9'.repeat(50_000)}"`);
});
