/** Runs nginx with `grpc_pass` in front of the members. */
import { installFromConda } from '../../runner/setup.ts';
import { SYSTEMS } from './deployment.ts';
import { describeReverseProxy, type ReverseProxy } from './reverse-proxy.ts';

const command = installFromConda({ name: 'nginx', version: '1.30.0', program: 'nginx', tests: 'the tests of nginx' });

const NGINX: ReverseProxy = {
	name: 'nginx',
	configure(deployment, { listen, members }) {
		const { ca, cert, key } = deployment.tls;
		const config = `
			daemon off;
			user nobody nogroup;
			master_process off;
			pid nginx.pid;
			error_log stderr notice;
			events {}
			http {
				access_log off;
				${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`).join(' ')}
				upstream members {
					${members.map((address) => `server ${address};`).join(' ')}
					keepalive 8;
				}
				server {
					listen ${listen} ssl;
					http2 on;
					ssl_certificate ${cert};
					ssl_certificate_key ${key};
					client_max_body_size 0;
					client_body_timeout 1h;
					location / {
						grpc_pass grpcs://members;
						grpc_read_timeout 1h;
						grpc_ssl_certificate ${cert};
						grpc_ssl_certificate_key ${key};
						grpc_ssl_trusted_certificate ${ca};
						grpc_ssl_name localhost;
						grpc_ssl_verify on;
					}
				}
			}`;
		return { command, args: ['-e', 'stderr', '-p', deployment.directory, '-c', deployment.write('nginx.conf', config)] };
	},
};

for (const system of SYSTEMS) {
	describeReverseProxy(NGINX, system);
}
