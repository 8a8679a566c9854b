/**
 * The Kubernetes mix, in the proportions of bench/stock-client/mix.go, with live data of constant size: each deleted pod is replaced, and events
 * expire early in the run. Most of the store consists of secrets that never change. The pods are therefore rewritten many times during the warm-up,
 * and later growth cannot be explained by pages that are still as full as the initial writes left them.
 */
import { randomBytes } from 'node:crypto';
import type { Random } from '../../../src/base/random.ts';
import { folderOf, LEASED_PREFIX } from './history.ts';
import type { Recorder } from './recorder.ts';

interface Kind {
	readonly prefix: string;
	readonly namespaces: number;
	readonly meanBytes: number;
	/** The share of a value that does not compress. */
	readonly randomShare: number;
}

interface StoredObject {
	readonly key: string;
	readonly bytes: number;
	readonly kind: Kind;
	revision: number;
}

const NODE_LEASE: Kind = { prefix: '/registry/leases/', namespaces: 1, meanBytes: 500, randomShare: 0.2 };
const POD: Kind = { prefix: '/registry/pods/', namespaces: 10, meanBytes: 5_000, randomShare: 0.3 };
const EVENT: Kind = { prefix: LEASED_PREFIX, namespaces: 10, meanBytes: 700, randomShare: 0.3 };
const SECRET: Kind = { prefix: '/registry/secrets/', namespaces: 100, meanBytes: 10_000, randomShare: 1 };
const PODS_PER_MEGABYTE = 20;
const NODES_PER_MEGABYTE = 5;
const FILL_BATCH = 50;
const TEXT = '{"type":"Ready","status":"True","reason":"ContainersReady"},';

/** The number of concurrent calls of `send`. */
export const CLIENTS = 32;

export class Mix {
	readonly #recorder: Recorder;
	readonly #random: Random;
	readonly #folders = new Set<string>();
	/** An object is taken out of its list while it is being written. */
	#nodeLeases: StoredObject[] = [];
	#pods: StoredObject[] = [];
	#created = 0;
	#podChanges = 0;
	#eventLease = '0';

	constructor(recorder: Recorder, random: Random) {
		this.#recorder = recorder;
		this.#random = random;
	}

	/** The secrets alone have this size. The other objects add a tenth. */
	async fill(megabytes: number): Promise<void> {
		await this.#fillKind(SECRET, (megabytes * 1e6) / SECRET.meanBytes);
		this.#pods = await this.#fillKind(POD, Math.max(2 * CLIENTS, megabytes * PODS_PER_MEGABYTE));
		this.#nodeLeases = await this.#fillKind(NODE_LEASE, Math.max(2 * CLIENTS, megabytes * NODES_PER_MEGABYTE));
	}

	async send(): Promise<void> {
		const percent = this.#random.below(100);
		if (percent < 45) {
			await this.#put(this.#take(this.#nodeLeases), this.#nodeLeases);
		} else if (percent < 65) {
			await this.#put(this.#take(this.#pods), this.#pods);
		} else if (percent < 75) {
			await this.#createOrDeletePod();
		} else if (percent < 85) {
			const event = this.#newObject(EVENT);
			await this.#recorder.write(event, newValue(event), this.#eventLease);
		} else {
			await this.#recorder.get(this.randomPodKey());
		}
	}

	randomPodKey(): string {
		return this.#pods[this.#random.below(this.#pods.length)].key;
	}

	/** Grants the lease that the next events share. */
	async grantEventLease(seconds: number): Promise<void> {
		this.#eventLease = (await this.#recorder.call('Lease/LeaseGrant', { TTL: seconds })).ID;
	}

	listNamespace(): Promise<void> {
		return this.#recorder.list(folderOf(this.randomPodKey()));
	}

	async listEverything(): Promise<void> {
		for (const folder of this.#folders) {
			await this.#recorder.list(folder);
		}
	}

	async #createOrDeletePod(): Promise<void> {
		this.#podChanges++;
		if (this.#podChanges % 2 === 0) {
			await this.#recorder.write(this.#take(this.#pods), null);
		} else {
			await this.#put(this.#newObject(POD), this.#pods);
		}
	}

	async #put(object: StoredObject, list: StoredObject[]): Promise<void> {
		object.revision = await this.#recorder.write(object, newValue(object));
		list.push(object);
	}

	#take(list: StoredObject[]): StoredObject {
		const at = this.#random.below(list.length);
		const object = list[at];
		list[at] = list[list.length - 1];
		list.pop();
		return object;
	}

	async #fillKind(kind: Kind, count: number): Promise<StoredObject[]> {
		console.log(`progress: creating ${count} keys in ${kind.prefix}`);
		const objects = Array.from({ length: count }, () => this.#newObject(kind));
		for (let lo = 0; lo < objects.length; lo += FILL_BATCH) {
			const batch = objects.slice(lo, lo + FILL_BATCH);
			const revision = await this.#recorder.fill(batch.map((object) => ({ key: object.key, value: newValue(object) })));
			for (const object of batch) {
				object.revision = revision;
			}
		}
		return objects;
	}

	#newObject(kind: Kind): StoredObject {
		const folder = `${kind.prefix}namespace-${this.#random.below(kind.namespaces)}/`;
		this.#folders.add(folder);
		this.#created++;
		const key = `${folder}${this.#random.below(2 ** 30).toString(36)}-${this.#created}`;
		return { key, kind, bytes: kind.meanBytes / 2 + this.#random.below(kind.meanBytes + 1), revision: 0 };
	}
}

function newValue({ bytes, kind }: StoredObject): string {
	const incompressible = randomBytes(Math.round(bytes * kind.randomShare)).toString('latin1');
	return incompressible.padStart(bytes, TEXT);
}
