/** Runs kube-apiserver on a quorate cluster, with a small client that creates, lists and watches ConfigMaps. */
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { installKubernetes } from '../../runner/setup.ts';
import { makeTempDirectory } from '../cleanup.ts';
import { eventually } from '../eventually.ts';
import { freePort } from '../network/free-ports.ts';
import { ServerProcess } from '../processes/server-process.ts';

const HOST = '127.0.0.1';
const TOKEN = 'not-a-secret';
const MAPS = '/api/v1/namespaces/default/configmaps';
const READY_WITHIN_MS = 120_000;

interface ConfigMap {
	readonly metadata: { readonly name: string; readonly resourceVersion: string };
}

export interface Page {
	readonly metadata: { readonly resourceVersion: string; readonly continue?: string };
	readonly items: readonly ConfigMap[];
}

export interface KubernetesEvent {
	readonly type: string;
	readonly object: ConfigMap;
}

export class KubernetesApi {
	readonly #server: ServerProcess;
	readonly #port: number;
	readonly #agent: Agent;

	/** Sets a short compaction interval, so that lists and watches run into compactions. */
	static async start(endpoints: readonly string[]): Promise<KubernetesApi> {
		const directory = makeTempDirectory('kubernetes');
		const file = (name: string) => join(directory, name);
		const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 });
		writeFileSync(file('key'), privateKey.export({ type: 'pkcs1', format: 'pem' }));
		writeFileSync(file('tokens'), `${TOKEN},admin,1,"system:masters"\n`);
		const port = await freePort();
		const server = new ServerProcess({
			name: 'kube-apiserver',
			command: installKubernetes(),
			args: [
				...[`--etcd-servers=${endpoints.join(',')}`, '--etcd-compaction-interval=10s', `--bind-address=${HOST}`, `--secure-port=${port}`],
				...[`--cert-dir=${file('certificates')}`, `--token-auth-file=${file('tokens')}`, '--authorization-mode=RBAC'],
				...['--service-account-issuer=https://kubernetes.default.svc', `--service-account-key-file=${file('key')}`],
				...[`--service-account-signing-key-file=${file('key')}`, '--service-cluster-ip-range=10.96.0.0/16', `--advertise-address=${HOST}`],
			],
			env: {},
			isReady: (line) => line.includes('Serving securely'),
		});
		await server.start();
		const api = new KubernetesApi(server, port, readFileSync(join(file('certificates'), 'apiserver.crt')));
		const isReady = async (): Promise<boolean> => (await text(await api.#request('GET', '/readyz'))) === 'ok';
		await eventually(isReady, { what: 'the API server to be ready', withinMs: READY_WITHIN_MS });
		return api;
	}

	private constructor(server: ServerProcess, port: number, ca: Buffer) {
		this.#server = server;
		this.#port = port;
		this.#agent = new Agent({ ca, keepAlive: true });
	}

	async stop(): Promise<void> {
		this.#agent.destroy();
		await this.#server.stop();
	}

	/** Retries after server errors. A conflict counts as success, because an earlier attempt may have created the object. */
	async create(name: string, value: string): Promise<void> {
		const body = JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { value } });
		const tryCreate = async (): Promise<boolean> => {
			const response = await this.#request('POST', MAPS, body);
			const responseBody = await text(response);
			if (response.statusCode !== 201 && response.statusCode !== 409 && Number(response.statusCode) < 500) {
				throw new Error(`${response.statusCode} ${responseBody}`);
			}
			return Number(response.statusCode) < 500;
		};
		await eventually(tryCreate, { what: `${name} to be created`, withinMs: READY_WITHIN_MS });
	}

	async page(limit: number, from = ''): Promise<Page> {
		const response = await this.#request('GET', `${MAPS}?limit=${limit}&continue=${encodeURIComponent(from)}`);
		const responseBody = await text(response);
		if (response.statusCode !== 200) {
			throw new Error(`${response.statusCode} ${responseBody}`);
		}
		return JSON.parse(responseBody);
	}

	/** Yields the events after `resourceVersion` until the caller stops iterating. */
	async *watch(resourceVersion: string): AsyncGenerator<KubernetesEvent> {
		const response = await this.#request('GET', `${MAPS}?watch=1&resourceVersion=${resourceVersion}`);
		// The response emits an error when either side aborts it. Ignore that, because the caller checks the events that arrived.
		response.on('error', () => {});
		try {
			for await (const line of createInterface({ input: response })) {
				yield JSON.parse(line);
			}
		} finally {
			response.destroy();
		}
	}

	async #request(method: string, path: string, body = ''): Promise<IncomingMessage> {
		const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/json' };
		const outgoing = request({ host: HOST, port: this.#port, method, path, agent: this.#agent, headers });
		outgoing.end(body);
		const [response] = await once(outgoing, 'response');
		return response;
	}
}
