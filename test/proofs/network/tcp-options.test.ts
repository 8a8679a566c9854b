/** Reads the options of the sockets of running members. Needs a kernel with TCP_RTO_MIN_US (Linux 6.15). */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { lowerMinimumRto, tcpInfoOf } from '../../../src/net/tcp-options.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { eventually } from '../../support/eventually.ts';
import { withCluster } from '../../support/members/cluster.ts';
import type { Member } from '../../support/members/member.ts';
import { outputOf } from '../../support/processes/run.ts';
import { allLinksUp, isolateWithDns, withNamedCluster } from './named-cluster.ts';

isolateWithDns();

const SYSCTL = '/proc/sys/net/ipv4/tcp_rto_min_us';
/** A member dials two streams to each of two peers, and accepts as many. */
const STREAMS = 8;
/** Prints the options of each connected TCP socket of a process. The system calls are pidfd_open, which some builds of Python lack, and pidfd_getfd. */
const PRINT_OPTIONS = `
import ctypes, os, sys
from socket import *
process = ctypes.CDLL(None).syscall(434, int(sys.argv[1]), 0)
for fd in os.listdir(f'/proc/{sys.argv[1]}/fd'):
    try:
        s = socket(fileno=ctypes.CDLL(None).syscall(438, process, int(fd), 0))
        s.getpeername()
        tcp = [s.getsockopt(IPPROTO_TCP, option) for option in (TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT, TCP_NODELAY, 45)]
        print('keepalive=%d,%d,%d,%d nodelay=%d rto=%d' % (s.getsockopt(SOL_SOCKET, SO_KEEPALIVE), *tcp))
    except (OSError, ValueError):
        pass`;
const AS_IN_ETCD = 'keepalive=1,30,15,9 nodelay=1';

async function optionsOf({ pid }: Member): Promise<readonly string[]> {
	const output = await outputOf('python3', ['-c', PRINT_OPTIONS, String(pid)]);
	// The kernel rounds the value up to whole ticks. With 250 ticks per second, 50 ms becomes 52.
	return output.replaceAll('rto=52000', 'rto=50000').split('\n');
}

async function assertTuned(member: Member): Promise<void> {
	const isTuned = async (): Promise<boolean> => {
		const sockets = await optionsOf(member);
		assert.deepEqual(new Set(sockets), new Set([`${AS_IN_ETCD} rto=50000`, `${AS_IN_ETCD} rto=200000`]));
		return sockets.filter((options) => options.endsWith('rto=50000')).length === STREAMS;
	};
	await eventually(isTuned, { what: 'the options of all sockets' });
}

test("network: TCP options: all connections have etcd's keepalive, and Raft streams have a low minimum RTO", () =>
	withCluster(3, {}, async (cluster) => assertTuned(await cluster.leader())));

test('network: TCP options: TLS connections have the same options', () =>
	withNamedCluster({}, async ({ cluster }) => assertTuned(await cluster.leader())));

test("network: TCP options: an operator's sysctl is kept", async (t) => {
	writeFileSync(SYSCTL, '100000');
	t.after(() => writeFileSync(SYSCTL, '200000'));
	await withCluster(3, {}, async (cluster) => {
		await allLinksUp(cluster.members);
		const sockets = await optionsOf(await cluster.leader());
		assert.deepEqual(new Set(sockets.map((options) => options.split('rto=')[1])), new Set(['100000']));
	});
});

test('network: TCP options: a cluster works if the options are forbidden', async () => {
	const library = join(makeTempDirectory('preload'), 'no-tcp-options.so');
	await outputOf('cc', ['-shared', '-fPIC', '-o', library, join(import.meta.dirname, 'no-tcp-options.c')]);
	await withCluster(3, { env: { LD_PRELOAD: library } }, async (cluster) => {
		const follower = await cluster.follower();
		await follower.client.put('key', 'value');
		assert.equal((await fetch(`${follower.clientUrl}/metrics`)).status, 200);
		assert.doesNotMatch((await optionsOf(follower)).join('\n'), /,30,|rto=50000$/m);
	});
});

test('network: TCP options: a connection without SACK has no statistics, because they would show false loss', async (t) => {
	const server = createServer((socket) => socket.pipe(socket)).listen(0, '127.0.0.1');
	t.after(() => server.close());
	await once(server, 'listening');
	const open = async (sack: string) => {
		writeFileSync('/proc/sys/net/ipv4/tcp_sack', sack);
		const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
		t.after(() => socket.destroy());
		socket.write('x');
		await once(socket, 'data');
		lowerMinimumRto(socket);
		return socket;
	};
	const [withoutSack, withSack] = [await open('0'), await open('1')];
	await eventually(() => tcpInfoOf(withSack) !== null, { what: 'the statistics' });
	assert.equal(tcpInfoOf(withoutSack), null);
});
