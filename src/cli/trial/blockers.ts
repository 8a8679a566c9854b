/** Finds what in etcd's configuration and data would keep quorate from replacing it. */
import { sizeText } from '../../admin/ctl/sizes.ts';
import { QUOTA_BYTES_DEFAULT } from '../../config/check.ts';
import type { Config } from '../../config/config.ts';
import { readConfigFile } from '../../config/file-on-disk.ts';
import { loadConfig } from '../../config/load.ts';
import { LIMIT_OPTIONS } from '../../config/options/limit.ts';
import { tlsWarnings } from '../config-check.ts';
import { REQUEST_BYTES_MAX } from './copy.ts';
import type { LargestRequest } from './largest-request.ts';

export interface ConfigurationCheck {
	/** Null if etcd's flags were not given, or are invalid. */
	readonly config: Config | null;
	readonly blockers: readonly string[];
	readonly warnings: readonly string[];
	readonly unchecked: readonly string[];
}

export interface DataSizes {
	readonly largest: LargestRequest;
	/** Of the copy. */
	readonly usedBytes: number;
	/** From etcd's metrics. */
	readonly quotaBytes: number | null;
}

/** Like `quorate config check`, this only reads files. The temporary member never gets these flags. */
export async function checkConfiguration(etcdFlags: readonly string[]): Promise<ConfigurationCheck> {
	const nothing = { config: null, blockers: [], warnings: [], unchecked: [] };
	const loaded = etcdFlags.length === 0 ? null : loadConfig(etcdFlags, {}, readConfigFile, () => true);
	if (loaded?.kind === 'error') {
		return { ...nothing, blockers: [`etcd's configuration: ${loaded.line.replace(/^quorate: /, '')}`] };
	}
	if (loaded?.kind !== 'serve') {
		return { ...nothing, unchecked: ["etcd's configuration and peer certificates: append -- and etcd's flags"] };
	}
	return { ...nothing, config: loaded.config, blockers: await tlsWarnings(loaded.config), warnings: loaded.warnings };
}

export function sizeBlockers({ largest, usedBytes, quotaBytes }: DataSizes, config: Config | null): readonly string[] {
	const blockers: string[] = [];
	const requestBytesMax = config?.maxRequestBytes ?? LIMIT_OPTIONS['max-request-bytes'].default;
	if (largest.bytes > requestBytesMax) {
		const remedy = largest.bytes > REQUEST_BYTES_MAX ? `quorate supports at most ${sizeText(REQUEST_BYTES_MAX)}` : 'raise it for quorate';
		blockers.push(`a request has written ${sizeText(largest.bytes)}, but --max-request-bytes is ${sizeText(requestBytesMax)}: ${remedy}`);
	}
	// Nested transactions can exceed the limit. With etcd's own setting, quorate accepts them too.
	const operationsMax = LIMIT_OPTIONS['max-txn-ops'].default;
	if (config === null && largest.puts > operationsMax) {
		blockers.push(`a transaction had ${largest.puts} puts, but --max-txn-ops is ${operationsMax}: give quorate the same value as etcd`);
	}
	const quota = quotaBytes ?? config?.quotaBackendBytes ?? QUOTA_BYTES_DEFAULT;
	// A negative quota is disabled.
	if (quota > 0 && usedBytes > quota) {
		blockers.push(`the copy uses ${sizeText(usedBytes)}, but --quota-backend-bytes is ${sizeText(quota)}: raise it for quorate`);
	}
	return blockers;
}
