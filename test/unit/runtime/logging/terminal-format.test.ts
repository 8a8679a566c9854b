import assert from 'node:assert/strict';
import { test } from 'node:test';
import { logReady } from '../../../../src/runtime/logging/serving-lines.ts';
import { terminalLines } from '../../../../src/runtime/logging/terminal-format.ts';

function shown(level, msg, fields = {}) {
	const lines = terminalLines(JSON.stringify({ level, ts: new Date(0), caller: 'main', msg, ...fields }));
	return lines.map((line) => line.slice('hh:mm:ss '.length));
}

function whenReady(url, others = {}) {
	const lines = [];
	const urls = { listenClientUrls: [url], listenClientHttpUrls: [], advertiseClientUrls: ['https://m1:2379'], ...others };
	logReady(urls, { log: (...event) => lines.push(...shown(...event)) });
	return lines.join('\n');
}

test('logging: terminal: only routine steps are omitted', () => {
	assert.deepEqual(shown('info', 'log opened'), []);
	assert.deepEqual(shown('error', 'log opened', { last: 1, why: 'a b' }), ['ERROR log opened (last=1, why="a b")']);
	assert.deepEqual(shown('info', 'backup completed'), ['backup completed']);
	assert.deepEqual(terminalLines('quorate: the port is in use'), ['quorate: the port is in use']);
});

test('logging: terminal: control characters are escaped', () => {
	assert.deepEqual(shown('warn', 'a\nb', { user: '\u001b[2J' }), ['WARN a\\x0ab (user=\\x1b[2J)']);
});

test('logging: terminal: plaintext is discouraged unless the address is a loopback address', () => {
	assert.match(whenReady('http://0.0.0.0:2379'), /discouraged/);
	assert.doesNotMatch(whenReady('http://localhost:2379'), /discouraged/);
});

test("logging: the dashboard's URL is one that a browser can open", () => {
	const dashboardOf = (...urls) => /Dashboard: (.*)/.exec(whenReady(...urls))?.[1];
	assert.equal(dashboardOf('http://0.0.0.0:2379'), 'http://localhost:2379/dashboard/');
	assert.equal(dashboardOf('https://[::]:2379'), 'https://m1:2379/dashboard/');
	assert.equal(dashboardOf('http://[::1]:2379', { listenClientHttpUrls: ['http://[::1]:80'] }), 'http://[::1]:80/dashboard/');
	assert.equal(dashboardOf('unix://socket:1'), undefined);
	assert.equal(dashboardOf('http://localhost:0'), undefined);
});
