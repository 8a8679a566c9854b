/** Keys and values stay bytes in the key browser's names, URLs and formats. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseRoute } from '../../../../src/clients/dashboard/data/route.ts';
import { fromText, parseName, showName, toText } from '../../../../src/clients/dashboard/keys/bytes.ts';
import { diffValues, showValue } from '../../../../src/clients/dashboard/keys/formats.ts';
import { hrefOf, parsePlace, placeAt } from '../../../../src/clients/dashboard/keys/place.ts';
import { isRefusal } from '../../../../src/status/write-refusal.ts';
import fc from '../../../support/fast-check.ts';

const PIECES = ['\\', 'x', 'f', '5c', '/', '%', '&', '=', '\0', '\n', '\xff', '\xc3\xa9', '\xc3', '\xe2\x80\xae', '\xef\xbb\xbf'];
const keys = fc.array(fc.constantFrom(...PIECES)).map((pieces) => pieces.join(''));

test('dashboard: bytes: a text that begins with a byte order mark is text', () => {
	assert.deepEqual([toText(fromText('\ufeffmarked')), toText('a\xff')], ['\ufeffmarked', null]);
});

test('dashboard: bytes: a displayed name has no invisible character, and typing it gives the key', async () => {
	await fc.assert(fc.property(keys, (key) => parseName(showName(key)) === key && !/[\p{Cc}\p{Cf}]/u.test(showName(key))));
});

test('dashboard: bytes: a place survives its URL', async () => {
	await fc.assert(
		fc.property(keys, keys, keys, (prefix, rest, find) => {
			const place = { ...placeAt('v3', prefix), key: prefix + rest, find, from: rest };
			assert.deepEqual(parsePlace(parseRoute(hrefOf(place)).params), place);
		}),
	);
});

test('dashboard: formats: JSON is indented as JSON.stringify does it', async () => {
	await fc.assert(
		fc.property(fc.jsonValue({ maxDepth: 5 }), (value) => {
			assert.equal(showValue(fromText(JSON.stringify(value, null, '\t')), 'JSON').text, JSON.stringify(value, null, 2));
		}),
	);
});

test('dashboard: formats: JSON keeps numbers, escapes and repeated names as they are stored', () => {
	assert.equal(showValue('{"a":1.10,"a":-0,"\\u0041\\"":[ ]}', 'JSON').text, '{\n  "a": 1.10,\n  "a": -0,\n  "\\u0041\\"": []\n}');
});

test('dashboard: formats: a long value is cut between characters', () => {
	assert.deepEqual(showValue(fromText('äöü'), 'text', 5), { text: 'äö', isCut: true });
});

test('dashboard: formats: a byte differs from the text of its escape', () => {
	assert.deepEqual(
		diffValues({ before: '\x80', after: '\\x80' }, 'text').map(({ kind }) => kind),
		['removed', 'added'],
	);
});

test('dashboard: writes: only a known rejection counts as one', () => {
	const messages = ['etcdserver: permission denied', 'Raft Internal Error: etcdserver: request timed out', 'Bad Gateway'];
	assert.deepEqual(messages.map(isRefusal), [true, false, false]);
});
