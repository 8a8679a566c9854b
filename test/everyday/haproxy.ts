/** Runs HAProxy in HTTP/2 mode, in which it stops reading a client's whole connection while the buffer of one stream is full. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { makeTempDirectory, trackChild } from '../support/cleanup.ts';
import { eventually } from '../support/eventually.ts';
import { freePort } from '../support/network/free-ports.ts';

/** Calls `work` with the URL of an HAProxy that forwards to the member. */
export async function withHaproxy(memberUrl: string, work: (url: string) => Promise<unknown>): Promise<void> {
	const port = await freePort();
	const file = join(makeTempDirectory('haproxy'), 'haproxy.cfg');
	writeFileSync(file, configuration(port, memberUrl));
	const child = spawn('haproxy', ['-db', '-f', file], { stdio: ['ignore', 'ignore', 'inherit'] });
	trackChild(child);
	try {
		await once(child, 'spawn');
		await eventually(() => once(connect(port, '127.0.0.1').end().resume(), 'close'), { what: 'HAProxy to listen' });
		await work(`http://127.0.0.1:${port}`);
	} finally {
		child.kill();
	}
}

function configuration(port: number, memberUrl: string): string {
	return `global
	maxconn 100
listen grpc
	mode http
	timeout connect 10s
	timeout client 5m
	timeout server 5m
	bind 127.0.0.1:${port} proto h2
	server member ${new URL(memberUrl).host} proto h2
`;
}
