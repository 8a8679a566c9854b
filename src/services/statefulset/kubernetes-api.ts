/** The three calls to the Kubernetes API that a pod makes with its service account: read the replica count, and read and update the cluster record. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { FatalError } from '../../base/exit-codes.ts';
import { reasonOf } from '../../base/reason.ts';
import { readPage, sendRequest } from '../../net/http1/client.ts';
import type { Pods } from './pods.ts';
import type { ClusterRecord } from './record.ts';

const STANDARD_ACCOUNT_DIRECTORY = '/var/run/secrets/kubernetes.io/serviceaccount';
const TIMEOUT_MILLISECONDS = 3_000;
/** Kubernetes limits an object to about 1.5 MiB. */
const RESPONSE_BYTES_MAX = 2 * 2 ** 20;
/** Guards against a mistyped replica count, because the leader adds a member for each replica. */
const REPLICAS_MAX = 15;
const CONFLICT = 409;

/** A failed call. The caller may retry it. */
export class KubernetesError extends Error {
	override readonly name = 'KubernetesError';
	readonly status: number | null;

	constructor(message: string, status: number | null = null) {
		super(message);
		this.status = status;
	}
}

export interface StoredRecord {
	readonly record: ClusterRecord;
	/** Replaces the record, and returns false instead if it has changed since it was read. If this call throws, the outcome is unknown. */
	replace(record: ClusterRecord): Promise<boolean>;
}

export interface Kubernetes {
	readReplicas(): Promise<number>;
	readRecord(): Promise<StoredRecord>;
}

export class KubernetesApi implements Kubernetes {
	readonly #pods: Pods;
	readonly #accountDirectory: string;
	readonly #origin: string;

	/** Throws FatalError outside a pod. There is no default address. */
	constructor(pods: Pods, accountDirectory: string, environment: NodeJS.ProcessEnv) {
		const { KUBERNETES_SERVICE_HOST: host = '', KUBERNETES_SERVICE_PORT: port = '' } = environment;
		this.#pods = pods;
		this.#accountDirectory = accountDirectory || STANDARD_ACCOUNT_DIRECTORY;
		this.#origin = `https://${host.includes(':') ? `[${host}]` : host}:${port}`;
		if (host === '' || port === '' || !URL.canParse(this.#origin)) {
			const rule = 'works only in a Kubernetes pod, where KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT give the address of the API server';
			throw new FatalError('bad_config', `--statefulset: ${JSON.stringify(pods.set)} ${rule}`);
		}
	}

	async readReplicas(): Promise<number> {
		const scale = await this.#call<{ readonly spec?: { readonly replicas?: number } }>('/apis/apps/v1', `statefulsets/${this.#pods.set}/scale`);
		// The API omits a count of zero.
		const replicas = scale.spec?.replicas ?? 0;
		if (!Number.isInteger(replicas) || replicas < 0 || replicas > REPLICAS_MAX) {
			throw new KubernetesError(`the StatefulSet ${this.#pods.set} has ${replicas} replicas, but at most ${REPLICAS_MAX} are supported`);
		}
		return replicas;
	}

	async readRecord(): Promise<StoredRecord> {
		const resource = `configmaps/${this.#pods.configMap}`;
		const configMap = await this.#call<{ readonly data?: ClusterRecord }>('/api/v1', resource);
		const replace = async (data: ClusterRecord): Promise<boolean> => {
			try {
				// The object's resourceVersion makes the update a compare-and-swap.
				await this.#call('/api/v1', resource, { ...configMap, data });
				return true;
			} catch (error) {
				if (error instanceof KubernetesError && error.status === CONFLICT) {
					return false;
				}
				throw error;
			}
		};
		return { record: configMap.data ?? {}, replace };
	}

	/** Sends a PUT if there is a body, and otherwise a GET. */
	async #call<T>(group: string, resource: string, body: object | null = null): Promise<T> {
		const method = body === null ? 'GET' : 'PUT';
		let status: number | null = null;
		try {
			// The files are read for each call, because the kubelet rotates the token.
			const [token, ca, namespaceName] = await Promise.all([this.#read('token'), this.#read('ca.crt'), this.#read('namespace')]);
			const headers = { Authorization: `Bearer ${token}`, Accept: 'application/json', 'Content-Type': 'application/json' };
			const url = new URL(`${this.#origin}${group}/namespaces/${namespaceName}/${resource}`);
			const options = { tls: { ca }, timeoutMs: TIMEOUT_MILLISECONDS, signal: AbortSignal.timeout(TIMEOUT_MILLISECONDS) };
			const response = await sendRequest(url, { ...options, method, headers, body: body === null ? null : JSON.stringify(body) });
			status = response.status;
			const { text } = await readPage(response, { bytesMax: RESPONSE_BYTES_MAX });
			const parsed = JSON.parse(text) as T & { readonly message?: string };
			if (status !== 200) {
				throw new Error(`status ${status}: ${parsed.message}`);
			}
			return parsed;
		} catch (error) {
			throw new KubernetesError(`${method} ${resource}: ${reasonOf(error)}`, status);
		}
	}

	async #read(file: string): Promise<string> {
		return (await readFile(join(this.#accountDirectory, file), 'utf8')).trim();
	}
}
