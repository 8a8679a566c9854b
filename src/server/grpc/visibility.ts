/** Helpers for the few KV and lease requests that must wait until applied writes are also committed to LMDB. */

import { CODES } from '../../base/error-codes.ts';
import type { CommandKind } from '../../protocol/command.ts';
import type { ApiWorker, ReadDone } from '../../protocol/interfaces/api-worker.ts';
import type { ProposalDone } from '../../protocol/interfaces/proposal-done.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import type { Identity } from '../../state/auth/identity.ts';
import type { QuotaGate } from './quota-gate.ts';
import { failWithCode, type ServiceContext } from './service-context.ts';

/** Proposes a write. Near the quota, the response waits for the LMDB commit, because the next quota check sees only committed data. */
export function proposeWrite(
	{ worker, quota }: ServiceContext & { readonly quota: QuotaGate },
	kind: CommandKind,
	body: Uint8Array,
	done: ProposalDone,
	identity: Identity,
): void {
	if (quota.isTight) {
		worker.propose(kind, body, done, identity);
	} else {
		worker.proposeEarlyAck(kind, body, done, identity);
	}
}

/** Waits until a serializable read can see every write that this member has acknowledged, and on the leader also those of the followers. */
export function awaitSerializable(worker: ApiWorker, done: ReadDone, key: Uint8Array | null = null): void {
	worker.awaitPromises(() => worker.awaitApplied(done, key));
}

/** Runs a serializable read, or fails the call. */
export function whenApplied({ worker }: ServiceContext, call: RpcCall, read: () => void): void {
	awaitSerializable(worker, (code) => {
		if (code !== CODES.ok.code) {
			failWithCode(call, code);
		} else if (!call.isOver) {
			read();
		}
	});
}
