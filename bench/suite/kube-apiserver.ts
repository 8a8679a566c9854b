/** Starts a real kube-apiserver, and times its start on a store that holds the objects of the mix. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { trackChild } from '../../test/support/cleanup.ts';
import { freePorts, terminate, untilReady } from '../load/systems.ts';
import { certificates, type Session } from './session.ts';

export interface KubeApiserverOptions {
	readonly endpoints: readonly string[];
	/** The directory of the log. */
	readonly dataRoot: string;
	/** Flags to add or replace, without their dashes. */
	readonly flags: Readonly<Record<string, string>>;
}

export interface KubeApiserver {
	readonly child: ChildProcess;
	readonly url: string;
	readonly readySeconds: number;
}

/** Returns the seconds until /readyz returns 200. With kubeadm's authorizers, that includes listing all pods. */
export async function timeKubeApiserver(program: string, { servers, options }: Session): Promise<number> {
	const { child, readySeconds } = await startKubeApiserver(program, { endpoints: servers.endpoints, dataRoot: options.dataRoot, flags: {} });
	await terminate(child, 'SIGKILL');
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
	const log = join(options.dataRoot, 'kube-apiserver.log');
	const output = openSync(log, 'w');
	const began = performance.now();
	const child = spawn(program, args, { stdio: ['ignore', output, output] });
	closeSync(output);
	trackChild(child);
	try {
		await untilReady(child, { url: `https://127.0.0.1:${port}/readyz`, tls, log });
		return { child, url: `https://127.0.0.1:${port}`, readySeconds: (performance.now() - began) / 1_000 };
	} catch (error) {
		await terminate(child, 'SIGKILL');
		throw error;
	}
}
