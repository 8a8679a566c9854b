/** What a launch file gives to etcd. A launch file is an environment file or a pod manifest: systemd or the kubelet reads it, and etcd does not. */
import { type Environment, readEnvironment } from '../read-environment.ts';

export interface Invocation {
	readonly argv: readonly string[];
	readonly environment: Environment;
}

export interface LaunchFile extends Invocation {
	/** Variables that appear to hold flags, which were not read. */
	readonly unread: readonly string[];
	/** Variables that were read as a shell would, although systemd would give them another value. */
	readonly ambiguous: readonly string[];
}

/** Clients such as Calico use these names for their own settings. */
export const SHARED_WITH_CLIENTS = /^ETCD_(?:(?:CERT|KEY|CA|TRUSTED_CA)_FILE|DISCOVERY_SRV)$/;

/** False for variables such as ETCDCTL_CERT or ETCD_VERSION_TAG, whose values do not matter to a member. */
export function isOptionVariable(name: string): boolean {
	return optionOfVariable(name) !== null;
}

export function optionOfVariable(name: string): string | null {
	if (name === 'ETCD_CONFIG_FILE') {
		return 'config-file';
	}
	const { own, foreign } = readEnvironment({ [name]: 'set' });
	return own[0]?.name ?? foreign[0]?.option.name ?? null;
}

/** References to variables can double a value on each line. Linux passes no longer argument or variable to a program. */
export const VALUE_CHARACTERS_MAX = 128 * 1_024;
