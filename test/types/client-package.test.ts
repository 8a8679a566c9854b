/** Compiles the types of quorate/client as a strict external project would: without Node's types, and with skipLibCheck off. */
import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { makeTempDirectory } from '../support/cleanup.ts';
import { run } from '../support/processes/run.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const PROGRAM = `
import { type Change, Client, type Lock, UnknownOutcomeError } from 'quorate/client';
const client = new Client({ endpoints: ['127.0.0.1:2379'], timeoutMs: 1_000 });
export async function main(): Promise<string | undefined> {
	const done = await client.transaction({
		compare: [{ key: 'a', version: 0 }],
		success: [{ put: 'a', value: 'x' }, { delete: { prefix: 'b' } }],
		failure: [{ get: 'a' }],
	});
	const known: number | string | undefined = done.succeeded ? done.results[1].deleted : done.results[0].entries[0]?.text;
	// @ts-expect-error: this is the result of a put.
	const wrong = done.succeeded ? done.results[0].deleted : 0;
	for await (const event of await client.watch({ prefix: 'a' })) {
		const change: Change = event;
		return change.type === 'put' ? change.entry.text : String([change.entry satisfies null, known, wrong]);
	}
	await using lock: Lock = await client.lock('job', { signal: AbortSignal.timeout(1_000) });
	return new UnknownOutcomeError(2, lock.key, null).outcome;
}
`;
const COMPILER_OPTIONS = {
	strict: true,
	exactOptionalPropertyTypes: true,
	noUncheckedIndexedAccess: true,
	skipLibCheck: false,
	noEmit: true,
	target: 'es2022',
	lib: ['es2022', 'dom'],
	module: 'nodenext',
	types: [],
};

test('types: quorate/client compiles in a strict external project', async () => {
	const directory = makeTempDirectory('typed');
	mkdirSync(join(directory, 'node_modules'));
	symlinkSync(ROOT, join(directory, 'node_modules', 'quorate'));
	writeFileSync(join(directory, 'package.json'), '{ "type": "module" }');
	writeFileSync(join(directory, 'main.ts'), PROGRAM);
	writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify({ compilerOptions: COMPILER_OPTIONS }));
	const { code, stdout } = await run(join(ROOT, 'node_modules/.bin/tsc'), ['-p', directory]);
	assert.equal(code, 0, stdout);
});
