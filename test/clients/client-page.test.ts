/**
 * Runs the code of docs/reference/client.md verbatim: each program, the three workers whose leader is killed, and the web page that shows a key live
 * (in Chromium).
 */
// Tier: extended
// Needs: chromium, etcdctl, linux
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { makeTempDirectory, removeTempDirectory, trackChild } from '../support/cleanup.ts';
import { eventually } from '../support/eventually.ts';
import { ClientPage } from '../support/manual/client-page.ts';
import { followPage } from '../support/manual/page-run.ts';
import { stepsOf } from '../support/manual/page-steps.ts';
import { blockWith } from '../support/manual/shell-pages.ts';
import { type Member, startMember } from '../support/members/member.ts';
import { cleanEnvironment } from '../support/processes/run.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const PAGE = readFileSync(join(ROOT, 'docs/reference/client.md'), 'utf8');

let member: Member;

before(async () => {
	member = await startMember({ flags: { cors: '*' } });
});

after(async () => {
	member.client.close();
	await member.kill();
	removeTempDirectory(member.dataDir);
});

function withMemberAddress(text: string): string {
	return text.replace('127.0.0.1:2379', new URL(member.clientUrl).host);
}

test('client: pages: the browser build is smaller than 15 kB when compressed', () => {
	assert.ok(gzipSync(readFileSync(join(ROOT, 'dist/client/web.js'))).length < 15_000);
});

test('client: pages: docs/reference/client.md: each program works and prints the documented output', async () => {
	await followPage(stepsOf('docs/reference/client.md'), Number(new URL(member.clientUrl).port));
});

test('client: pages: docs/reference/client.md: one of three workers is elected, and another takes over when it is killed', async () => {
	const directory = makeTempDirectory('workers');
	mkdirSync(join(directory, 'node_modules'));
	symlinkSync(ROOT, join(directory, 'node_modules', 'quorate'));
	const program = join(directory, 'worker.mjs');
	writeFileSync(program, withMemberAddress(blockWith(PAGE, 'client.campaign(')));
	const leaders: ChildProcess[] = [];
	const workers = Array.from({ length: 3 }, () => {
		const worker = spawn(process.execPath, [program], { env: cleanEnvironment(), stdio: ['ignore', 'pipe', 'inherit'] });
		trackChild(worker);
		worker.stdout.setEncoding('utf8').on('data', (text: string) => {
			assert.match(text, new RegExp(`^worker ${worker.pid} leads, number \\d+\n$`));
			leaders.push(worker);
		});
		return worker;
	});
	await eventually(() => leaders.length === 1, { what: 'a worker to be elected' });
	await eventually(async () => (await member.client.range('workers/', { rangeEnd: 'workers0' })).count === 3, {
		what: 'the other workers to become candidates',
	});
	leaders[0]?.kill('SIGKILL');
	await eventually(() => leaders.length === 2, { what: 'the next worker to be elected' });
	assert.notEqual(leaders[1], leaders[0]);
	for (const worker of workers) {
		worker.kill('SIGKILL');
	}
});

test('client: pages: docs/reference/client.md: the web page shows the key and its updates', async () => {
	const opened = await ClientPage.open(withMemberAddress(blockWith(PAGE, '<script')));
	const shows = (text: string) => opened.page.locator('#app', { hasText: text }).waitFor();
	try {
		await member.client.put('config/app', 'workers=4');
		await shows('workers=4');
		await member.client.put('config/app', 'workers=8');
		await shows('workers=8');
	} finally {
		await opened.close();
	}
});
