import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadConfig } from '../../../src/config/load.ts';
import { manualPageOf } from '../../../src/packaging/manual-page.ts';

const RELEASE = { version: '1.0.0', description: 'A store.', seconds: 0 };

test('manual page: has an entry for every flag in the help', () => {
	const loaded = loadConfig(['--help-all'], {}, () => ({ ok: false, problem: 'no file is read' }));
	const help = loaded.kind === 'help' ? loaded.text : assert.fail(loaded.kind);
	const entries = manualPageOf(help, RELEASE).matchAll(/^\.TP\n\\fB(\\-\S+)\\fR/gm);
	assert.deepEqual(
		[...entries].map(([, flag = '']) => flag.replaceAll('\\', '')),
		help.match(/(?<=^ {2})-\S+/gm),
	);
});

test('manual page: a description that starts with a period is not a roff request', () => {
	const help = 'Usage: quorate [flags]\n\nRuns.\n\nGroup:\n  --flag\n        .hidden files\n';
	assert.match(manualPageOf(help, RELEASE), /^\\&\.hidden files$/m);
});
