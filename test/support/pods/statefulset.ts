/**
 * Runs members with --statefulset against a mock of the three Kubernetes calls that they make. Like the kubelet, it restarts a pod that exits.
 * `npm run prove -- kubernetes` runs the same product code against a real API server.
 */
import { once } from 'node:events';
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { makeTempDirectory } from '../cleanup.ts';
import { delay, eventually } from '../eventually.ts';
import { Member, PLACEMENT, quorateCommand } from '../members/member.ts';
import { freePorts } from '../network/free-ports.ts';
import { TestPki } from '../network/test-pki.ts';

const TOKEN = 'not-a-secret';
const SCALE = '/apis/apps/v1/namespaces/test/statefulsets/q/scale';
const CONFIG_MAP = '/api/v1/namespaces/test/configmaps/q-cluster';
const PODS_MAX = 5;
const RESTART_MS = 200;

export class MockStatefulSet {
	readonly directory = makeTempDirectory('statefulset');
	readonly pods: Member[] = [];
	/** Unless it is null, the API server responds to every call with this status. */
	failureStatus: number | null = null;
	/** If true, the next update that adds a cluster ID fails, and takes effect just before the update after it, like one that timed out. */
	delaysFounding = false;
	#delayed: Readonly<Record<string, string>> | null = null;
	#replicas = 0;
	#record: Readonly<Record<string, string>> = {};
	#version = 1;
	#server: Server | null = null;
	readonly #wanted = new Set<number>();

	/** No pod runs until `scale` is called. */
	static async create(flags: readonly string[]): Promise<MockStatefulSet> {
		const set = new MockStatefulSet();
		await set.#open(flags);
		return set;
	}

	get record(): Readonly<Record<string, string>> {
		return this.#record;
	}

	set record(record) {
		this.#record = record;
		this.#version++;
	}

	pod(ordinal: number): Member {
		return this.pods[ordinal] as Member;
	}

	/** Starts the new pods, and stops all surplus pods at once. */
	async scale(replicas: number): Promise<void> {
		this.#replicas = replicas;
		await Promise.all(this.pods.map((_, ordinal) => (ordinal < replicas ? this.start(ordinal) : this.stop(ordinal))));
	}

	start(ordinal: number): void {
		this.#wanted.add(ordinal);
		const pod = this.pod(ordinal);
		if (!pod.isRunning) {
			void pod.start().catch(() => {});
			void pod.ended.then(() => delay(RESTART_MS)).then(() => this.#wanted.has(ordinal) && this.start(ordinal));
		}
	}

	async stop(ordinal: number, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
		this.#wanted.delete(ordinal);
		if (this.pod(ordinal).isRunning) {
			await this.pod(ordinal).kill(signal);
		}
	}

	/** Kills the pods, empties their volumes and starts them again. */
	async loseVolumes(...ordinals: readonly number[]): Promise<void> {
		await Promise.all(ordinals.map((ordinal) => this.stop(ordinal, 'SIGKILL')));
		for (const ordinal of ordinals) {
			rmSync(this.volume(ordinal), { recursive: true, force: true });
			this.start(ordinal);
		}
	}

	volume(ordinal: number): string {
		return join(this.directory, `q-${ordinal}`);
	}

	/** Waits until the members are exactly the pods, and all are voters. Returns their IDs in the order of the pods. */
	settled(): Promise<readonly string[]> {
		const pods = this.pods.slice(0, this.#replicas);
		const check = async () => {
			const probes = await Promise.all(pods.map(({ clientUrl }) => fetch(`${clientUrl}/readyz`, { signal: AbortSignal.timeout(1_000) })));
			if (!probes.every(({ ok }) => ok)) {
				return null;
			}
			const members = await this.pod(0).client.memberList();
			const ids = await Promise.all(pods.map(async ({ client }) => (await client.status()).memberId));
			return members.length === pods.length && members.every(({ id }) => ids.includes(id)) && ids;
		};
		return eventually(check, { what: `${pods.length} voters`, everyMs: 200, withinMs: 120_000 });
	}

	/** Waits for a log line with `text` that the pod writes from now on. */
	logs(ordinal: number, text: string): Promise<string> {
		const { lines } = this.pod(ordinal);
		const from = lines.length;
		return eventually(() => lines.slice(from).find((line) => line.includes(text)) ?? null, { what: `q-${ordinal} to log "${text}"` });
	}

	async close(): Promise<void> {
		await Promise.all(this.pods.map((_, ordinal) => this.stop(ordinal, 'SIGKILL')));
		for (const { client } of this.pods) {
			client.close();
		}
		this.#server?.close();
	}

	async #open(flags: readonly string[]): Promise<void> {
		const pki = await TestPki.make();
		const { cert, key } = await pki.issue('kubernetes');
		this.#server = createServer({ cert: readFileSync(cert), key: readFileSync(key) }, (...call) => void this.#serve(...call).catch(() => {}));
		await once(this.#server.listen(0, '127.0.0.1'), 'listening');
		const account = join(this.directory, 'account');
		mkdirSync(account);
		copyFileSync(pki.ca, join(account, 'ca.crt'));
		writeFileSync(join(account, 'token'), TOKEN);
		writeFileSync(join(account, 'namespace'), 'test');
		const env = {
			KUBERNETES_SERVICE_HOST: '127.0.0.1',
			KUBERNETES_SERVICE_PORT: String((this.#server.address() as AddressInfo).port),
			NODE_OPTIONS: `--require ${JSON.stringify(fileURLToPath(new URL('./pod-names.cjs', import.meta.url)))}`,
		};
		const [clientPort, peerPort] = await freePorts(2);
		for (let ordinal = 0; ordinal < PODS_MAX; ordinal++) {
			const [name, address] = [`q-${ordinal}`, `127.0.1.${ordinal + 1}`];
			const [clientUrl, peerUrl] = [`http://${address}:${clientPort}`, `http://${name}.pods.test:${peerPort}`];
			const dataDir = join(this.volume(ordinal), 'data');
			const command = quorateCommand([
				...['--statefulset=q', `--service-account-dir=${account}`, `--name=${name}`, `--data-dir=${dataDir}`, `--placement=${PLACEMENT}`],
				...[`--listen-client-urls=${clientUrl}`, `--advertise-client-urls=${clientUrl}`],
				...[`--listen-peer-urls=http://${address}:${peerPort}`, `--initial-advertise-peer-urls=${peerUrl}`, ...flags],
			]);
			this.pods.push(new Member({ name, ...command, env, isReady: () => true }, { name, clientUrl, peerUrl, dataDir }));
		}
	}

	async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
		const respond = (status: number, body: object) => void response.writeHead(status).end(JSON.stringify(body));
		if (this.failureStatus !== null || request.headers.authorization !== `Bearer ${TOKEN}`) {
			return respond(this.failureStatus ?? 401, { message: 'unavailable' });
		}
		if (request.url === SCALE) {
			return respond(200, { spec: this.#replicas === 0 ? {} : { replicas: this.#replicas } });
		}
		if (request.url !== CONFIG_MAP) {
			return respond(404, { message: 'not found' });
		}
		if (request.method === 'PUT') {
			const { metadata, data } = (await json(request)) as { metadata: { resourceVersion: string }; data: Record<string, string> };
			if (this.delaysFounding && 'cluster-id' in data) {
				this.delaysFounding = false;
				this.#delayed = data;
				return respond(504, { message: 'timeout' });
			}
			if (this.#delayed !== null) {
				this.record = this.#delayed;
				this.#delayed = null;
			}
			if (metadata.resourceVersion !== String(this.#version)) {
				return respond(409, { message: 'the object has been modified' });
			}
			this.record = data;
		}
		respond(200, { metadata: { resourceVersion: String(this.#version) }, data: this.#record });
	}
}
