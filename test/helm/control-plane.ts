/** Runs a real kube-apiserver with RBAC on Debian's etcd, and optionally kube-controller-manager. It also runs helm and kubectl against them. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { installHelm, installKubectl, installKubernetes } from '../runner/setup.ts';
import { makeTempDirectory } from '../support/cleanup.ts';
import { eventually } from '../support/eventually.ts';
import { freePorts } from '../support/network/free-ports.ts';
import { TestPki } from '../support/network/test-pki.ts';
import { type RunResult, run } from '../support/processes/run.ts';
import { ServerProcess } from '../support/processes/server-process.ts';
import { NODE_ADDRESS } from './network.ts';

export const CHART = fileURLToPath(new URL('../../config/helm/quorate', import.meta.url));
const API_SERVER = installKubernetes();
const PATH = [dirname(installHelm()), dirname(installKubectl()), process.env['PATH']].join(':');
const TOKEN = 'not-a-secret';
const WITHIN_MS = 300_000;
const CONTROLLERS = ['statefulset', 'namespace', 'root-ca-cert-publisher', 'pvc-protection', 'garbagecollector'];

type Program = 'helm' | 'kubectl' | 'bash';

export class ControlPlane {
	readonly port: number;
	readonly #directory = makeTempDirectory('control-plane');
	readonly #ca: string;
	readonly #agent: Agent;
	readonly #servers: ServerProcess[] = [];

	static async start(): Promise<ControlPlane> {
		const [port = 0, client, peer] = await freePorts(3);
		const pki = await TestPki.make();
		const { cert, key } = await pki.issue('kube-apiserver', { hosts: [NODE_ADDRESS] });
		const plane = new ControlPlane(port, pki.ca);
		const [signingKey, tokens] = [plane.#file('key'), plane.#file('tokens')];
		writeFileSync(signingKey, generateKeyPairSync('rsa', { modulusLength: 2_048 }).privateKey.export({ type: 'pkcs1', format: 'pem' }));
		writeFileSync(tokens, `${TOKEN},admin,1,"system:masters"\n`);
		const etcd = `http://127.0.0.1:${client}`;
		await plane.#startServer('etcd', 'ready to serve client requests', [
			...[`--data-dir=${plane.#file('etcd')}`, `--listen-client-urls=${etcd}`, `--advertise-client-urls=${etcd}`],
			`--listen-peer-urls=http://127.0.0.1:${peer}`,
		]);
		await plane.#startServer(API_SERVER, 'Serving securely', [
			...[`--etcd-servers=${etcd}`, `--bind-address=${NODE_ADDRESS}`, `--advertise-address=${NODE_ADDRESS}`, `--secure-port=${port}`],
			...[`--tls-cert-file=${cert}`, `--tls-private-key-file=${key}`, `--token-auth-file=${tokens}`, '--authorization-mode=RBAC'],
			...['--service-account-issuer=https://kubernetes.default.svc', `--service-account-key-file=${signingKey}`],
			...[`--service-account-signing-key-file=${signingKey}`, '--service-cluster-ip-range=10.96.0.0/16'],
		]);
		await eventually(async () => (await plane.#send('GET', '/readyz')) === 'ok', { what: 'the API server', withinMs: WITHIN_MS, everyMs: 500 });
		return plane;
	}

	private constructor(port: number, ca: string) {
		this.port = port;
		this.#ca = ca;
		this.#agent = new Agent({ ca: readFileSync(ca), keepAlive: true });
		const config = {
			apiVersion: 'v1',
			kind: 'Config',
			clusters: [{ name: 'test', cluster: { server: `https://${NODE_ADDRESS}:${port}`, 'certificate-authority': ca } }],
			users: [{ name: 'admin', user: { token: TOKEN } }],
			contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
			'current-context': 'test',
		};
		writeFileSync(this.#file('kubeconfig'), JSON.stringify(config), { mode: 0o600 });
	}

	async startControllers(): Promise<void> {
		await this.#startServer(join(dirname(API_SERVER), 'kube-controller-manager'), 'Starting stateful set controller', [
			...[`--kubeconfig=${this.#file('kubeconfig')}`, `--root-ca-file=${this.#ca}`, `--controllers=${CONTROLLERS.join(',')}`],
			...['--leader-elect=false', '--secure-port=0'],
		]);
	}

	async stop(): Promise<void> {
		this.#agent.destroy();
		await Promise.all(this.#servers.map((server) => server.kill()));
	}

	/** The namespace rejects pods that violate the `restricted` Pod Security Standard, and warns of such StatefulSets. */
	async createNamespace(name: string): Promise<void> {
		const labels = { 'pod-security.kubernetes.io/enforce': 'restricted', 'pod-security.kubernetes.io/warn': 'restricted' };
		await this.call('POST', '/api/v1/namespaces', { metadata: { name, labels } });
	}

	/** Throws unless the response is a success. The body of a PATCH is a JSON merge patch. */
	async call<T>(method: string, path: string, body?: unknown): Promise<T> {
		return JSON.parse(await this.#send(method, path, body));
	}

	attempt(program: Program, args: readonly string[], input = ''): Promise<RunResult> {
		const env = { HOME: this.#directory, KUBECONFIG: this.#file('kubeconfig'), PATH };
		return run(program, args, { env, input, withinMs: WITHIN_MS });
	}

	/** Returns the output, and throws if the program fails. */
	async run(program: Program, args: readonly string[], input = ''): Promise<string> {
		const { code, stdout, stderr } = await this.attempt(program, args, input);
		assert.equal(code, 0, `${program} ${args.join(' ')}\n${stdout}${stderr}`);
		return stdout;
	}

	async #send(method: string, path: string, body?: unknown): Promise<string> {
		const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json' };
		const content = body === undefined ? '' : JSON.stringify(body);
		const outgoing = request({ host: NODE_ADDRESS, port: this.port, method, path, agent: this.#agent, headers });
		outgoing.setHeader('content-length', Buffer.byteLength(content)).end(content);
		const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
		const result = await text(response);
		assert.ok(Number(response.statusCode) < 300, `${method} ${path}: ${response.statusCode} ${result}`);
		return result;
	}

	async #startServer(command: string, ready: string, args: readonly string[]): Promise<void> {
		const server = new ServerProcess({ name: command, command, args, env: {}, isReady: (line) => line.includes(ready) });
		this.#servers.push(server);
		await server.start();
	}

	#file(name: string): string {
		return join(this.#directory, name);
	}
}
