/**
 * Maintenance.Downgrade: prepares the cluster for an earlier quorate release. While a downgrade is enabled, members write nothing that this release
 * cannot read, and decompress their stores. The request names a quorate version, but the response carries the etcd API version.
 */

import type { ReadView } from '../../base/engine.ts';
import { CODES, GRPC } from '../../base/error-codes.ts';
import { ETCD_CLUSTER_VERSION, PROTOCOL_VERSION, releaseOf } from '../../base/version.ts';
import { COMMAND_KIND } from '../../protocol/command.ts';
import { etcdserverpb } from '../../protocol/etcdpb/generated/messages.js';
import { forCall } from '../../protocol/interfaces/proposal-done.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import { COMPRESSION_VERSION } from '../../protocol/versions/data-format.ts';
import { obstaclesTo } from '../../protocol/versions/features.ts';
import { MEMBER_IDENTITY } from '../../state/auth/identity.ts';
import { encodeDowngrade } from '../../state/members/version-commands.ts';
import { clusterVersions } from '../../state/members/versions.ts';
import { readStoreState } from '../../state/mvcc/store-state.ts';
import { failWithCode, headerMessage, type ServiceContext } from './service-context.ts';

const { DowngradeRequest, DowngradeResponse } = etcdserverpb;
const { VALIDATE, ENABLE, CANCEL } = DowngradeRequest.DowngradeAction;

/** As in etcd, the patch number is optional and ignored. */
const VERSION = /^\d{1,9}\.\d{1,9}(\.\d{1,9})?$/;
/** The protocol versions of the earlier releases, without the prerelease build. */
const TARGETS = Array.from({ length: PROTOCOL_VERSION - 2 }, (_, i) => i + 2);
/** An uncompressed value takes more space than its size, because a large record is stored in whole pages. */
const PAGE_OVERHEAD = 1.25;

export function downgrade(context: ServiceContext, { action, version }: etcdserverpb.DowngradeRequest, call: RpcCall): void {
	const { worker } = context;
	const target = TARGETS.find((each) => minorOf(releaseOf(each)) === minorOf(version));
	if (action === CANCEL) {
		// Propose even if this member sees no downgrade in progress, because it may be lagging. As in etcd, a needless cancel succeeds.
		propose(context, null, call);
	} else if (action !== VALIDATE && action !== ENABLE) {
		call.fail(GRPC.invalidArgument, `etcdserver: downgrade action ${action}: must be VALIDATE, ENABLE or CANCEL`);
	} else if (!VERSION.test(version)) {
		failWithCode(call, CODES.wrong_downgrade_format.code);
	} else if (target === undefined) {
		const { grpc, text } = CODES.invalid_downgrade_target;
		call.fail(grpc, `${text}: ${version}: must be ${TARGETS.map((each) => minorOf(releaseOf(each))).join(' or ')}, an earlier release of quorate`);
	} else {
		worker.awaitLinearizable((code) => {
			const refusal = code === CODES.ok.code ? refusalOf(context, target) : null;
			if (refusal !== null) {
				call.fail(GRPC.failedPrecondition, refusal);
			} else if (code === CODES.ok.code && action === ENABLE) {
				propose(context, target, call);
			} else {
				respond(context, code, call);
			}
		});
	}
}

export function downgradeInfo(view: ReadView): etcdserverpb.DowngradeInfo.$Properties {
	const { downgradeTarget } = clusterVersions(view);
	return downgradeTarget === null ? {} : { enabled: true, targetVersion: releaseOf(downgradeTarget) };
}

function refusalOf(context: ServiceContext, target: number): string | null {
	const { reader } = context.worker;
	if (reader.read(clusterVersions).downgradeTarget !== null) {
		return CODES.downgrade_in_progress.text;
	}
	const obstacles = [...reader.read((view) => obstaclesTo(view, target)), ...(target < COMPRESSION_VERSION ? spaceObstacles(context) : [])];
	return obstacles.length === 0 ? null : `etcdserver: cannot downgrade to ${releaseOf(target)}: ${obstacles.join('; ')}`;
}

/** Checks that this member's store fits in its quota and on its disk after decompression. */
function spaceObstacles({ worker, options: { quotaBytes }, storeSizes }: ServiceContext): readonly string[] {
	const growth = Math.ceil(PAGE_OVERHEAD * worker.reader.read(readStoreState).savedBytes);
	const { usedBytes, freeBytes } = storeSizes();
	if (growth > 0 && quotaBytes >= 0 && usedBytes + growth > quotaBytes) {
		return [
			`without compression the store needs about ${usedBytes + growth} bytes, but --quota-backend-bytes is ${quotaBytes}: raise it, or compact`,
		];
	}
	return growth > 0 && freeBytes !== null && growth > freeBytes
		? [`without compression the store needs about ${growth} more bytes, but only ${freeBytes} are available on the disk`]
		: [];
}

/** server/auth/gate.ts has already checked that the caller is root. */
function propose(context: ServiceContext, target: number | null, call: RpcCall): void {
	const done = forCall(call, (code: number) => respond(context, code, call));
	context.worker.propose(COMMAND_KIND.publish, encodeDowngrade(target), done, MEMBER_IDENTITY);
}

function respond(context: ServiceContext, code: number, call: RpcCall): void {
	if (code === CODES.ok.code) {
		const header = headerMessage(context, context.worker.revision);
		call.succeed(DowngradeResponse.encode({ header, version: minorOf(ETCD_CLUSTER_VERSION) }).finish());
	} else {
		failWithCode(call, code);
	}
}

function minorOf(version: string): string {
	return version.split('.', 2).map(Number).join('.');
}
