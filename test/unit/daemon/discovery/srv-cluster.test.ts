/** Deriving a cluster from SRV records. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterOfTargets, type SrvTarget } from '../../../../src/daemon/discovery/srv-cluster.ts';

const ONE: SrvTarget = { scheme: 'http', host: 'a.example.com', port: 2380, addresses: ['10.0.0.1'] };
const TWO: SrvTarget = { scheme: 'http', host: 'b.example.com', port: 2380, addresses: ['10.0.0.2', 'fd00::2'] };

test('discovery: SRV: the local member is recognized by its address, and all URLs are spelled as in the records', () => {
	const own = { name: 'me', urls: [{ url: 'http://10.0.0.2:2380', addresses: ['10.0.0.2'] }] };
	assert.deepEqual(clusterOfTargets([ONE, TWO], own), {
		ok: true,
		members: [
			{ name: '0', urls: ['http://a.example.com:2380'] },
			{ name: 'me', urls: ['http://b.example.com:2380'] },
		],
	});
});

test("discovery: SRV: the numbering of other members skips the local member's numeric name", () => {
	const own = { name: '0', urls: [{ url: 'http://10.0.0.2:2380', addresses: ['10.0.0.2'] }] };
	const cluster = clusterOfTargets([ONE, TWO], own);
	assert.deepEqual(cluster.ok && cluster.members.map(({ name }) => name), ['0', '1']);
});

test('discovery: SRV: another port of the same machine is another member', () => {
	const own = { name: 'me', urls: [{ url: 'http://10.0.0.1:12380', addresses: ['10.0.0.1'] }] };
	const cluster = clusterOfTargets([ONE], own);
	assert.match(cluster.ok ? '' : cluster.problem, /cannot find the local member me \(http:\/\/10\.0\.0\.1:12380\)/);
});

test('discovery: SRV: a record for the local member with a different scheme is reported', () => {
	const own = { name: 'me', urls: [{ url: 'https://10.0.0.1:2380', addresses: ['10.0.0.1'] }] };
	const cluster = clusterOfTargets([ONE, TWO], own);
	assert.match(cluster.ok ? '' : cluster.problem, /http:\/\/a\.example\.com:2380 .* with a different scheme/);
});

test('discovery: SRV: without records there is no cluster', () => {
	const cluster = clusterOfTargets([], { name: 'me', urls: [{ url: 'http://10.0.0.1:2380', addresses: ['10.0.0.1'] }] });
	assert.match(cluster.ok ? '' : cluster.problem, /no records found/);
});

test('discovery: SRV: the local member is recognized by its IPv6 address in any spelling', () => {
	const cluster = clusterOfTargets([TWO], { name: 'me', urls: [{ url: 'http://[FD00:0::02]:2380', addresses: ['FD00:0::02'] }] });
	assert.deepEqual(cluster, { ok: true, members: [{ name: 'me', urls: ['http://b.example.com:2380'] }] });
});
