/** Runs Traefik in front of the members. It stands in for Envoy, which neither Debian nor conda-forge provides. */
import { installFromConda } from '../../runner/setup.ts';
import { SYSTEMS } from './deployment.ts';
import { describeReverseProxy, type ReverseProxy } from './reverse-proxy.ts';

const command = installFromConda({ name: 'traefik', version: '3.7.1', program: 'traefik', tests: 'the tests of Traefik' });

const TRAEFIK: ReverseProxy = {
	name: 'traefik',
	needsNewWatches: true,
	configure(deployment, { listen, members }) {
		const { ca, cert: certFile, key: keyFile } = deployment.tls;
		const servers = members.map((address) => ({ url: `https://${address}` }));
		const filename = deployment.write('routes.yml', {
			http: {
				routers: { members: { rule: 'PathPrefix(`/`)', service: 'members', middlewares: ['retry'], tls: {} } },
				middlewares: { retry: { retry: { attempts: 3 } } },
				services: { members: { loadBalancer: { servers, serversTransport: 'members' } } },
				serversTransports: { members: { rootCAs: [ca], certificates: [{ certFile, keyFile }] } },
			},
			tls: { stores: { default: { defaultCertificate: { certFile, keyFile } } } },
		});
		const config = deployment.write('traefik.yml', {
			global: { checkNewVersion: false, sendAnonymousUsage: false },
			log: { level: 'INFO' },
			entryPoints: { clients: { address: listen, transport: { respondingTimeouts: { readTimeout: '0s' } } } },
			providers: { file: { filename, watch: false } },
		});
		return { command, args: ['--configFile', config] };
	},
};

for (const system of SYSTEMS) {
	describeReverseProxy(TRAEFIK, system);
}
