/** Checks that the runner for documentation examples detects wrong pages. Otherwise the documentation tests could never fail. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { followSteps } from '../../support/manual/page-follow.ts';
import type { PageStep } from '../../support/manual/page-steps.ts';

const DEFAULT_STEP = { terminal: '', isInstall: false, isExample: false, isUnordered: false, section: '', location: 'page:1' };

function follow(...steps: readonly (Partial<PageStep> & Pick<PageStep, 'language' | 'text'>)[]): Promise<void> {
	return followSteps(
		steps.map((step) => ({ ...DEFAULT_STEP, ...step })),
		{ directory: makeTempDirectory('follow'), env: {} },
	);
}

test('harness: pages: a failing command is detected', async () => {
	await assert.rejects(follow({ language: 'sh', text: 'echo before\nfalse\necho behind' }), /page:1 failed/);
});

test('harness: pages: output that differs from the page is detected', async () => {
	const command = { language: 'sh', text: 'echo one; echo two' } as const;
	for (const text of ['one', 'two', 'one\ntwo\nthree', 'two\none', 'one\ntw']) {
		await assert.rejects(follow(command, { language: 'text', text }), /this was printed/, text);
	}
	await follow(command, { language: 'text', text: 'one\ntwo' });
	await follow(command, { language: 'text', text: '...\nt...' });
});

test('harness: pages: reordered lines and different numbers are accepted only where the page allows them', async () => {
	const command = { language: 'sh', text: 'echo a 1; echo b 2' } as const;
	await assert.rejects(follow(command, { language: 'text', text: 'b 2\na 1' }), /this was printed/);
	await assert.rejects(follow(command, { language: 'text', text: 'b 2', isUnordered: true }), /this was printed/);
	await follow(command, { language: 'text', text: 'b 3\na 4', isUnordered: true, isExample: true });
});

test('harness: pages: a separate terminal shows later output, and Ctrl-C ends it', async () => {
	const command = { language: 'sh', terminal: 'other', text: 'echo first; while [ ! -e go ]; do sleep 0.1; done; echo second; sleep 1000' } as const;
	await follow(
		command,
		{ language: 'text', text: 'first' },
		{ language: 'sh', text: 'touch go' },
		{ language: 'text', text: 'second', terminal: 'other' },
	);
});
