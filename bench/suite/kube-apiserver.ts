/** Starts a real kube-apiserver, and times its start on a store that holds the objects of the mix. */

import { join } from 'node:path';
import { freePorts } from '../../test/support/network/free-ports.ts';
import { ServerProcess } from '../../test/support/processes/server-process.ts';
import { untilHealthy } from '../harness/health.ts';
import { certificates, type Session } from '../harness/session.ts';

export interface KubeApiserverOptions {
	readonly endpoints: readonly string[];
	/** The directory of the log. */
	readonly dataRoot: string;
	/** Flags to add or replace, without their dashes. */
	readonly flags: Readonly<Record<string, string>>;
}

export interface KubeApiserver {
	readonly server: ServerProcess;
	readonly url: string;
	readonly readySeconds: number;
}

/** Returns the seconds until /readyz returns 200. With kubeadm's authorizers, that includes listing all pods. */
export async function timeKubeApiserver(program: string, { endpoints, options }: Session): Promise<number> {
	const { server, readySeconds } = await startKubeApiserver(program, { endpoints, dataRoot: options.dataRoot, flags: {} });
	await server.kill();
	return readySeconds;
}

export async function startKubeApiserver(program: string, options: KubeApiserverOptions): Promise<KubeApiserver> {
	const tls = await certificates();
	const [port] = await freePorts(1);
	const flags = {
		'etcd-servers': options.endpoints.map((endpoint) => `http://${endpoint}`).join(','),
		'bind-address': '127.0.0.1',
		'advertise-address': '127.0.0.1',
		'endpoint-reconciler-type': 'none',
		'secure-port': port,
		'tls-cert-file': tls.cert,
		'tls-private-key-file': tls.key,
		'service-account-key-file': tls.cert,
		'service-account-signing-key-file': tls.key,
		'service-account-issuer': `https://127.0.0.1:${port}`,
		'service-cluster-ip-range': '10.96.0.0/16',
		'authorization-mode': 'Node,RBAC',
		...options.flags,
	};
	const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
	const logFile = join(options.dataRoot, 'kube-apiserver.log');
	const server = new ServerProcess({ name: 'kube-apiserver', command: program, args, env: {}, logFile, isReady: () => false });
	const began = performance.now();
	server.launch();
	try {
		await untilHealthy(server, `https://127.0.0.1:${port}/readyz`, tls);
		return { server, url: `https://127.0.0.1:${port}`, readySeconds: (performance.now() - began) / 1_000 };
	} catch (error) {
		await server.kill();
		throw error;
	}
}
