/** Pages whose commands are put together into one script, with names and addresses filled in. Pages that are followed block by block: page-run.ts. */
import assert from 'node:assert/strict';
import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EXIT_CODES } from '../../src/base/exit-codes.ts';
import { makeTempDirectory } from './cleanup.ts';
import { QUICK_ENVIRONMENT, quorateCommand } from './member.ts';
import { run } from './run.ts';
import { NotReadyError } from './server-process.ts';

const WITHIN_SECONDS = 220;
/** A login counts as part of the dialling, for which etcdctl has 2 s by default: on a busy machine a password may take that. */
const ETCDCTL_DIAL_TIMEOUT = '60s';

/** The first block that has the words in it, without the indentation of a list. page: its text. */
export function blockWith(page: string, words: string): string {
	const blocks = [...page.matchAll(/^( *)```\w*.*\n([\s\S]*?)\n\1```$/gm)].map(([, indentation = '', text = '']) =>
		text.replaceAll(new RegExp(`^${indentation}`, 'gm'), ''),
	);
	const block = blocks.find((text) => text.includes(words));
	assert.ok(block !== undefined, `the page has a block with ${words}`);
	return block;
}

/** Runs a script in a directory of its own, where `./quorate` is this checkout's. It has to end well; a member whose port was taken is a NotReadyError, for withFreshPorts. told: for messages. */
export async function runScript(script: string, withinSeconds = WITHIN_SECONDS): Promise<{ readonly stdout: string; readonly told: string }> {
	const directory = makeTempDirectory('pages');
	const { command, args } = quorateCommand([], 'launcher');
	const quorate = join(directory, 'quorate');
	writeFileSync(quorate, `#!/bin/bash\nexec ${[command, ...args].map((word) => `'${word}'`).join(' ')} "$@"\n`);
	chmodSync(quorate, 0o755);
	const path = join(directory, 'pages.sh');
	writeFileSync(path, script);
	// Its own process group goes with it, should it hang.
	const options = { cwd: directory, env: { ...QUICK_ENVIRONMENT, ETCDCTL_DIAL_TIMEOUT }, withinMs: (withinSeconds + 10) * 1_000 };
	const ended = await run('timeout', ['-k', '5', String(withinSeconds), 'bash', path], options);
	const told = `${ended.stdout}\n${ended.stderr.slice(-4_000)}`;
	if (ended.code === EXIT_CODES.listen_failed) {
		throw new NotReadyError(told, { code: ended.code, signal: null });
	}
	assert.equal(ended.code, 0, told);
	return { stdout: ended.stdout, told };
}
