/** Compares etcd's data with the limits that quorate would have. */
import { sizeText } from '../../base/text/quantities.ts';
import { QUOTA_BYTES_DEFAULT } from '../../config/check.ts';
import { LIMIT_OPTIONS } from '../../config/options/limit.ts';
import type { ConfigurationCheck } from './configuration.ts';
import { REQUEST_BYTES_MAX } from './copy.ts';
import type { LargestRequest } from './largest-request.ts';

export interface DataSizes {
	readonly largest: LargestRequest;
	/** Of the copy. */
	readonly usedBytes: number;
	/** From etcd's metrics. */
	readonly quotaBytes: number | null;
}

export function sizeBlockers({ largest, usedBytes, quotaBytes }: DataSizes, { config, isComplete }: ConfigurationCheck): readonly string[] {
	const blockers: string[] = [];
	const requestBytesMax = config?.maxRequestBytes ?? LIMIT_OPTIONS['max-request-bytes'].default;
	if (largest.bytes > requestBytesMax) {
		const remedy = largest.bytes > REQUEST_BYTES_MAX ? `quorate supports at most ${sizeText(REQUEST_BYTES_MAX)}` : 'raise it for quorate';
		blockers.push(`a request has written ${sizeText(largest.bytes)}, but --max-request-bytes is ${sizeText(requestBytesMax)}: ${remedy}`);
	}
	// Nested transactions can exceed the limit. With etcd's own setting, quorate accepts them too.
	const operationsMax = Math.max(config?.maxTxnOps ?? 0, LIMIT_OPTIONS['max-txn-ops'].default);
	if (!isComplete && largest.puts > operationsMax) {
		blockers.push(`a transaction had ${largest.puts} puts, but --max-txn-ops is ${operationsMax}: give quorate the same value as etcd`);
	}
	const quota = quotaBytes ?? config?.quotaBackendBytes ?? QUOTA_BYTES_DEFAULT;
	// A negative quota is disabled.
	if (quota > 0 && usedBytes > quota) {
		blockers.push(`the copy uses ${sizeText(usedBytes)}, but --quota-backend-bytes is ${sizeText(quota)}: raise it for quorate`);
	}
	return blockers;
}
