import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { runCheck } from '../../../src/cli/check-latency.ts';
import { describeVerdict, electionTimeoutFor } from '../../../src/cli/latency-verdict.ts';

const FSYNC = { what: 'flush', values: [1, 2, 3], trouble: null };

function link(milliseconds: number): { readonly what: string; readonly values: readonly number[]; readonly trouble: null } {
	return { what: 'link', values: [milliseconds], trouble: null };
}

test('cli: check latency: the slowest link determines the election timeout, within its bounds', () => {
	assert.deepEqual(
		[electionTimeoutFor([link(0.2)], FSYNC), electionTimeoutFor([link(0.2), link(80)], FSYNC), electionTimeoutFor([link(9_000)], FSYNC)],
		[150, 410, 45_010],
	);
});

test('cli: check latency: members that are 71 ms apart need no option', () => {
	const verdict = describeVerdict([link(71)], FSYNC);
	assert.match(verdict, /about 370 ms[\s\S]*The default settings allow for that/);
	assert.doesNotMatch(verdict, /--/);
});

test('cli: check latency: without measurements there is no recommendation', () => {
	assert.match(describeVerdict([{ what: 'http://a', values: [], trouble: 'refused' }], FSYNC), /refused[\s\S]*No recommendation/);
});

test("cli: check latency: the RTTs between a running cluster's members count for the recommendation", () => {
	assert.match(describeVerdict([link(0.2)], FSYNC, [link(200)]), /--election-timeout=1010 /);
});

test('cli: check latency: a listener and the disk are measured, and a recommendation is printed', async () => {
	const server = createServer((_, response) => response.writeHead(204).end()).listen(0, '127.0.0.1');
	await once(server, 'listening');
	const written: string[] = [];
	const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
	await runCheck(['latency', '--endpoints', endpoint, '--data-dir', tmpdir(), '--rounds', '5'], (text) => void written.push(text));
	server.close();
	assert.equal(process.exitCode, 0);
	assert.match(written.join(''), new RegExp(`${endpoint}( +[0-9.]+){4}\nfsync in .*( +[0-9.]+){4}\n\nThese links and this disk need`));
});
