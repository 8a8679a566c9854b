/**
 * A stand-in for the scheduler, the kubelet and DNS, for one release without TLS. It runs each pod's member as a process with its own loopback address
 * and the token of its service account. It reports readiness, and stops a deleted pod with SIGTERM, and with SIGKILL after the grace period. It
 * neither restarts a member nor probes its liveness. Use it only after isolate(), because it mounts a file over /etc/hosts.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeTempDirectory } from '../support/cleanup.ts';
import { delay } from '../support/eventually.ts';
import { PLACEMENT, quorateCommand } from '../support/members/member.ts';
import { ServerProcess } from '../support/processes/server-process.ts';
import type { ControlPlane } from './control-plane.ts';
import { NODE_ADDRESS } from './network.ts';

const POLL_MS = 500;
const PROBE_MS = 5_000;
const PODS = ['quorate-0', 'quorate-1', 'quorate-2'];

interface Pod {
	readonly metadata: { readonly name: string; readonly uid: string; readonly deletionGracePeriodSeconds?: number };
	readonly spec: { readonly serviceAccountName: string; readonly containers: readonly [{ readonly args: readonly string[] }] };
}

export function addressOf(pod: string): string {
	return `127.0.1.${PODS.indexOf(pod) + 1}`;
}

export class Kubelet {
	/** The names of the pods whose running members got SIGTERM, in order. */
	readonly terminated: string[] = [];
	readonly #plane: ControlPlane;
	readonly #path: string;
	readonly #namespace: string;
	readonly #folder = makeTempDirectory('kubelet');
	/** The keys of both maps are the pods' UIDs. */
	readonly #members = new Map<string, ServerProcess>();
	readonly #killTimes = new Map<string, number>();
	readonly #polling: Promise<void>;
	#isStopping = false;

	constructor(plane: ControlPlane, namespace: string) {
		this.#plane = plane;
		this.#namespace = namespace;
		this.#path = `/api/v1/namespaces/${namespace}`;
		const hosts = join(this.#folder, 'hosts');
		writeFileSync(hosts, PODS.map((pod) => `${addressOf(pod)} ${pod}.quorate-members.${namespace}.svc.cluster.local\n`).join(''));
		execFileSync('mount', ['--bind', hosts, '/etc/hosts']);
		this.#polling = this.#poll();
	}

	/** Returns the process of the latest pod with this name. */
	member(pod: string): ServerProcess {
		return [...this.#members.values()].findLast(({ name }) => name === pod) as ServerProcess;
	}

	logs(): string {
		return [...this.#members.values()].map((member) => member.tail(10)).join('\n\n');
	}

	async stop(): Promise<void> {
		this.#isStopping = true;
		await this.#polling;
		await Promise.all([...this.#members.values()].map((member) => member.kill()));
		execFileSync('umount', ['/etc/hosts']);
	}

	async #poll(): Promise<void> {
		while (!this.#isStopping) {
			const { items } = await this.#plane.call<{ items: Pod[] }>('GET', `${this.#path}/pods`);
			// A call fails if the pod has changed in the meantime. The next poll repeats it.
			await Promise.all(items.map((pod) => this.#sync(pod).catch((error) => console.log(`kubelet: ${error}`))));
			await delay(POLL_MS);
		}
	}

	async #sync(pod: Pod): Promise<void> {
		const { name, uid, deletionGracePeriodSeconds } = pod.metadata;
		const member = this.#members.get(uid);
		const killTime = this.#killTimes.get(uid);
		if (deletionGracePeriodSeconds === undefined) {
			await (member === undefined ? this.#start(pod) : this.#probe(pod));
		} else if (member?.isRunning !== true) {
			await this.#plane.call('DELETE', `${this.#path}/pods/${name}`, { gracePeriodSeconds: 0, preconditions: { uid } });
		} else if (killTime === undefined) {
			this.#killTimes.set(uid, performance.now() + 1_000 * deletionGracePeriodSeconds);
			this.terminated.push(name);
			void member.kill('SIGTERM');
		} else if (performance.now() >= killTime) {
			await member.kill('SIGKILL');
		}
	}

	async #probe({ metadata: { name, uid } }: Pod): Promise<void> {
		const response = await fetch(`http://${addressOf(name)}:2381/readyz`, { signal: AbortSignal.timeout(PROBE_MS) }).catch(() => null);
		const status = { phase: 'Running', conditions: [{ type: 'Ready', status: response?.ok ? 'True' : 'False' }] };
		await this.#plane.call('PATCH', `${this.#path}/pods/${name}/status`, { metadata: { uid }, status });
	}

	async #start(pod: Pod): Promise<void> {
		const { name, uid } = pod.metadata;
		const account = await this.#writeAccount(pod);
		// The API server deletes a pod that has no node without a grace period.
		await this.#plane.call('POST', `${this.#path}/pods/${name}/binding`, { metadata: { name, uid }, target: { kind: 'Node', name: 'node' } });
		const args = pod.spec.containers[0].args.map((arg) =>
			arg.replace('$(POD_NAME)', name).replace('0.0.0.0', addressOf(name)).replace('/var/lib/quorate', join(this.#folder, name)),
		);
		const command = quorateCommand([...args, `--service-account-dir=${account}`, `--placement=${PLACEMENT}`]);
		const env = { KUBERNETES_SERVICE_HOST: NODE_ADDRESS, KUBERNETES_SERVICE_PORT: String(this.#plane.port), POD_IP: addressOf(name) };
		const member = new ServerProcess({ name, ...command, env, isReady: () => true });
		this.#members.set(uid, member);
		await member.start();
	}

	/** Returns the directory with the files of the service account. */
	async #writeAccount({ metadata: { name, uid }, spec }: Pod): Promise<string> {
		const request = { spec: { boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name, uid } } };
		const tokenPath = `${this.#path}/serviceaccounts/${spec.serviceAccountName}/token`;
		const { status } = await this.#plane.call<{ status: { token: string } }>('POST', tokenPath, request);
		const { data } = await this.#plane.call<{ data: { 'ca.crt': string } }>('GET', `${this.#path}/configmaps/kube-root-ca.crt`);
		const directory = join(this.#folder, uid);
		mkdirSync(directory, { recursive: true });
		for (const [file, content] of Object.entries({ ...data, token: status.token, namespace: this.#namespace })) {
			writeFileSync(join(directory, file), content);
		}
		return directory;
	}
}
