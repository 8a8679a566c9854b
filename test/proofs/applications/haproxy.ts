/** Configures HAProxy in HTTP mode, with HTTP/2 on both sides. */
import { readFileSync } from 'node:fs';
import type { ReverseProxy } from './reverse-proxy.ts';

export const HAPROXY: ReverseProxy = {
	name: 'haproxy',
	configure(deployment, { listen, members }) {
		const { ca, cert, key } = deployment.tls;
		const pem = deployment.write('haproxy.pem', [cert, key].map((file) => readFileSync(file, 'utf8')).join('\n'));
		const config = `
			global
				maxconn 100
			listen members
				mode http
				bind ${listen} ssl crt ${pem} alpn h2
				balance roundrobin
				option redispatch 1
				timeout connect 10s
				timeout client 1h
				timeout server 1h
				default-server ssl ca-file ${ca} crt ${pem} alpn h2
				${members.map((address, i) => `server m${i} ${address}`).join('\n')}\n`;
		return { command: 'haproxy', args: ['-V', '-db', '-f', deployment.write('haproxy.cfg', config)] };
	},
};
