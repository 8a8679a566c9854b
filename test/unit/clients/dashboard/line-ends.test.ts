/** How the key editor restores line endings, which a browser's textarea does not preserve. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lineEndOf, withLineEnd } from '../../../../src/clients/dashboard/keys/line-ends.ts';

/** Normalizes line endings as a browser does: to \n in a textarea's value, and to \r\n in form data. */
function inField(text: string, end = '\n'): string {
	return text.replaceAll(/\r\n|\r|\n/g, end);
}

test('dashboard: line ends: a text survives a round trip through a textarea unchanged', () => {
	for (const text of ['', 'one line', 'a\nb\n', '\n', 'line1\r\nline2\r\n', '\r\n\r\n', '\ttab \u0000\u2028\r\n']) {
		const end = lineEndOf(text);
		assert.ok(end !== null, JSON.stringify(text));
		assert.deepEqual([withLineEnd(inField(text), end), withLineEnd(inField(text, '\r\n'), end)], [text, text]);
	}
});

test('dashboard: line ends: a new line gets the same ending as the others', () => {
	assert.equal(withLineEnd('a\nnew\nb\n', lineEndOf('a\r\nb\r\n') ?? '\n'), 'a\r\nnew\r\nb\r\n');
	assert.equal(withLineEnd('a\r\nnew', lineEndOf('a') ?? '\r\n'), 'a\nnew');
});

test('dashboard: line ends: mixed endings and a lone \\r are not editable', () => {
	for (const text of ['a\r\nb\nc', 'a\nb\r\n', 'a\rb', 'a\r\r\nb', 'a\r\n\r', '\n\r']) {
		assert.equal(lineEndOf(text), null, JSON.stringify(text));
	}
});
