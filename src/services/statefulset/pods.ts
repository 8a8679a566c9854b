/** Derives the names and peer URLs of a StatefulSet's pods from those of one pod. Kubernetes names each pod SET-ORDINAL. */
import type { Config } from '../../config/config.ts';

export class Pods {
	readonly set: string;
	/** The name of this pod. */
	readonly name: string;
	readonly ordinal: number;
	readonly #scheme: string;
	/** The part of the peer URL after the pod's name: the domain and the port. */
	readonly #suffix: string;

	/** The configuration must have passed brokenStatefulSet (config/statefulset-check.ts). */
	constructor({ statefulset, name, initialAdvertisePeerUrls: [url = ''] }: Pick<Config, 'statefulset' | 'name' | 'initialAdvertisePeerUrls'>) {
		this.set = statefulset;
		this.name = name;
		this.ordinal = Number(name.slice(statefulset.length + 1));
		this.#scheme = url.slice(0, url.indexOf('://') + '://'.length);
		this.#suffix = url.slice(this.#scheme.length + name.length);
	}

	get configMap(): string {
		return `${this.set}-cluster`;
	}

	nameOf(ordinal: number): string {
		return `${this.set}-${ordinal}`;
	}

	peerUrlOf(pod: string): string {
		return `${this.#scheme}${pod}${this.#suffix}`;
	}

	/** The names of the pods that a StatefulSet of this size has. */
	names(replicas: number): readonly string[] {
		return Array.from({ length: replicas }, (_, ordinal) => this.nameOf(ordinal));
	}

	/** Returns null for a member that is not a pod of this StatefulSet, such as a read replica at another site. */
	ordinalOf({ peerUrls }: { readonly peerUrls: readonly string[] }): number | null {
		const prefix = `${this.#scheme}${this.set}-`;
		const ordinal = Number.parseInt(peerUrls[0]?.slice(prefix.length) ?? '', 10);
		return ordinal >= 0 && peerUrls[0] === this.peerUrlOf(this.nameOf(ordinal)) ? ordinal : null;
	}
}
