/** Clients match etcd's errors by their exact text, so each must be sent as etcd sends it. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { CODES, GRPC, splitAdvice } from '../../../src/base/error-codes.ts';
import { places, sourceFiles } from '../../tidy/source-tree.ts';

const STATUS: Readonly<Record<string, number>> = GRPC;
const LISTED = readFileSync(new URL('./etcd-errors.txt', import.meta.url), 'utf8').matchAll(/^([A-Z])(\w+) (.*)$/gm);
const OF_ETCD: ReadonlyMap<string, number | undefined> = new Map([
	...[...LISTED].map(([, initial = '', rest, text = '']) => [text, STATUS[initial.toLowerCase() + rest]] as const),
	// etcd's server (v3rpc/util.go) maps the first two to errors without a status, and does not map the other two.
	['etcdserver: too many requests', GRPC.unknown],
	['etcdserver: re-configuration failed due to not enough started members', GRPC.unknown],
	['etcdserver: request timed out, leader transfer took too long', GRPC.unknown],
	['auth: authentication failed, password was given for no password user', GRPC.unknown],
]);
const TEXTS = [...OF_ETCD.keys()];

test("errors: a row has etcd's text and status, unless it is marked as quorate's own", () => {
	const wrong = Object.values(CODES).filter(({ text, grpc, isOwn }) => text !== '' && OF_ETCD.get(text) !== (isOwn ? undefined : grpc));
	assert.deepEqual(wrong, []);
});

test("errors: advice is split from each of etcd's texts, and from no other", () => {
	for (const { text, isOwn } of Object.values(CODES).filter(({ code }) => code !== 0)) {
		const advised = `${text}: 3.6: try this`;
		assert.deepEqual(splitAdvice(text), { text, advice: '' });
		assert.deepEqual(splitAdvice(advised), isOwn ? { text: advised, advice: '' } : { text, advice: '3.6: try this' });
	}
});

test("errors: no message extends one of etcd's texts, except by advice after a colon", () => {
	const extended = sourceFiles('src/server', 'src/proxy', 'src/actors', 'src/state', 'src/services/migration').flatMap((file) => {
		const literals = [...file.withoutComments.matchAll(/(['`])(etcdserver: .*?)\1/g)].map(([, , literal = '']) => literal);
		const sent = literals.map((literal) => splitAdvice(literal).text);
		// The text of a row, inside a template or a concatenation.
		const composed = /\$\{(?:CODES\.\w+|row|codeRow\([^}]*)\.text\}(?!: |\\n`|`)|(?:CODES\.\w+|row)\.text \+/g;
		return [
			...sent.filter((text) => !OF_ETCD.has(text) && TEXTS.some((each) => text.includes(each))),
			...places(file, file.withoutComments, composed),
		];
	});
	assert.deepEqual(extended, []);
});
