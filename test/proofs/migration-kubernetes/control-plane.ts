/** Runs kube-apiserver and kube-controller-manager on a store with TLS. In place of a kubelet, it starts the API server from a manifest's flags. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { installKubernetes } from '../../runner/setup.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { eventually } from '../../support/eventually.ts';
import { freePort } from '../../support/network/free-ports.ts';
import type { CertificateFiles, TestPki } from '../../support/network/test-pki.ts';
import type { KubernetesEvent } from '../../support/pods/kubernetes.ts';
import { ServerProcess } from '../../support/processes/server-process.ts';

export const WITHIN_MS = 300_000;
const HOST = '127.0.0.1';
const TOKEN = 'not-a-secret';

export class ControlPlane {
	readonly #directory = makeTempDirectory('control-plane');
	readonly manifest = join(this.#directory, 'kube-apiserver.yaml');
	readonly #port: number;
	readonly #ca: string;
	#apiServer: ServerProcess | null = null;
	#controllers: ServerProcess | null = null;

	/** Writes the manifest, without starting anything. `client` is the API server's certificate for the store. */
	static async make(pki: TestPki, client: CertificateFiles, endpoints: readonly string[]): Promise<ControlPlane> {
		const plane = new ControlPlane(await freePort(), pki.ca);
		const { cert, key } = await pki.issue('kube-apiserver');
		const [signingKey, tokens] = [join(plane.#directory, 'key'), join(plane.#directory, 'tokens')];
		writeFileSync(signingKey, generateKeyPairSync('rsa', { modulusLength: 2_048 }).privateKey.export({ type: 'pkcs1', format: 'pem' }));
		writeFileSync(tokens, `${TOKEN},admin,1,"system:masters"\n`);
		const flags = [
			...[`--etcd-servers=${endpoints.join(',')}`, `--etcd-cafile=${pki.ca}`, `--etcd-certfile=${client.cert}`, `--etcd-keyfile=${client.key}`],
			...['--etcd-compaction-interval=20s', `--bind-address=${HOST}`, `--advertise-address=${HOST}`, `--secure-port=${plane.#port}`],
			...[`--tls-cert-file=${cert}`, `--tls-private-key-file=${key}`, `--token-auth-file=${tokens}`, '--authorization-mode=RBAC'],
			...['--service-account-issuer=https://kubernetes.default.svc', `--service-account-key-file=${signingKey}`],
			...[`--service-account-signing-key-file=${signingKey}`, '--service-cluster-ip-range=10.96.0.0/16'],
		];
		writeFileSync(plane.manifest, flags.map((flag) => `    - ${flag}\n`).join(''));
		return plane;
	}

	private constructor(port: number, ca: string) {
		this.#port = port;
		this.#ca = ca;
	}

	/** The controller manager exits when it loses its leadership. */
	get hasControllers(): boolean {
		return this.#controllers?.isRunning === true;
	}

	async startApiServer(): Promise<void> {
		const args = readFileSync(this.manifest, 'utf8').match(/--.*/g) ?? [];
		const isReady = (line: string): boolean => line.includes('Version:');
		this.#apiServer = new ServerProcess({ name: 'kube-apiserver', command: installKubernetes(), args, env: {}, isReady });
		await this.#apiServer.start();
		await eventually(async () => (await this.text('GET', '/readyz')) === 'ok', { what: 'the API server', withinMs: WITHIN_MS, everyMs: 500 });
	}

	async killApiServer(): Promise<void> {
		await this.#apiServer?.kill();
	}

	/** The leader election's lease outlasts a restart of the only API server on a busy machine. */
	async startControllers(): Promise<void> {
		const kubeconfig = join(this.#directory, 'kubeconfig');
		const config = {
			apiVersion: 'v1',
			kind: 'Config',
			clusters: [{ name: 'test', cluster: { server: `https://${HOST}:${this.#port}`, 'certificate-authority': this.#ca } }],
			users: [{ name: 'admin', user: { token: TOKEN } }],
			contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
			'current-context': 'test',
		};
		writeFileSync(kubeconfig, JSON.stringify(config), { mode: 0o600 });
		const command = join(dirname(installKubernetes()), 'kube-controller-manager');
		const args = [
			...[`--kubeconfig=${kubeconfig}`, '--controllers=deployment,replicaset,serviceaccount', '--secure-port=0'],
			...['--leader-elect-lease-duration=400s', '--leader-elect-renew-deadline=300s', '--leader-elect-retry-period=1s'],
		];
		this.#controllers = new ServerProcess({ name: 'kube-controller-manager', command, args, env: {}, isReady: (line) => line.includes('lease') });
		await this.#controllers.start();
	}

	async end(): Promise<void> {
		await Promise.all([this.#controllers?.kill(), this.#apiServer?.kill()]);
	}

	tail(): string {
		return [this.#apiServer, this.#controllers].map((server) => server?.tail(10) ?? '').join('\n');
	}

	async call(method: string, path: string, body?: unknown) {
		return JSON.parse(await this.text(method, path, body));
	}

	/** Throws unless the response is a success. The body of a PATCH is a JSON merge patch. */
	async text(method: string, path: string, body?: unknown): Promise<string> {
		const response = await this.#request(method, path, body);
		const result = await text(response);
		assert.ok(Number(response.statusCode) < 300, `${method} ${path}: ${response.statusCode} ${result}`);
		return result;
	}

	/** Opens one watch, which is never reopened. The returned array grows as events arrive, and gets an ERROR event if the watch ends. */
	async watch(path: string, resourceVersion: string): Promise<readonly KubernetesEvent[]> {
		const response = await this.#request('GET', `${path}?watch=1&resourceVersion=${resourceVersion}`);
		assert.equal(response.statusCode, 200);
		const events: KubernetesEvent[] = [];
		response.once('close', () => events.push({ type: 'ERROR', object: { metadata: { name: '', resourceVersion: 'the watch has ended' } } }));
		// The response fails when the API server is killed. The caller checks the events that arrived.
		createInterface({ input: response })
			.on('line', (line) => events.push(JSON.parse(line)))
			.on('error', () => {});
		return events;
	}

	async #request(method: string, path: string, body?: unknown): Promise<IncomingMessage> {
		const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json' };
		const outgoing = request({ host: HOST, port: this.#port, method, path, ca: readFileSync(this.#ca), agent: false, headers });
		outgoing.on('error', () => {}).end(body === undefined ? '' : JSON.stringify(body));
		const [response] = await once(outgoing, 'response');
		return response;
	}
}
