/** The error classes that callers may want to handle separately. Every server or network error is an RpcError. */
import { outcomeOfText } from '../../base/error-codes.ts';
import { GRPC, RpcError } from './rpc-error.ts';

/**
 * A write was sent, but no response arrived. The write may have been applied, or may be applied later. The client never retries it. Read the key
 * before you retry the write yourself.
 */
export class UnknownOutcomeError extends RpcError {
	constructor(code: number, message: string, cause: unknown) {
		super(code, outcomeOfText(message) === 'applied' ? message : `the write may or may not have been applied: ${message}`, 'unknown');
		this.name = 'UnknownOutcomeError';
		this.cause = cause;
	}
}

/** The requested revision has been compacted. Revisions before `compactRevision` can no longer be read or watched. */
export class CompactedError extends RpcError {
	/** The oldest available revision, or 0 if the server did not report it. */
	readonly compactRevision: number;

	constructor(revision: number, compactRevision: number) {
		const oldest = compactRevision === 0 ? '' : `; the oldest available revision is ${compactRevision}`;
		super(GRPC.outOfRange, `revision ${revision} has been compacted${oldest}`, 'refused');
		this.name = 'CompactedError';
		this.compactRevision = compactRevision;
	}
}

/** The cluster was restored from a backup, so its history no longer matches the events that the watch delivered. Read the keys again. */
export class RestoredError extends CompactedError {
	constructor(revision: number) {
		super(revision, 0);
		this.name = 'RestoredError';
		this.message = `the cluster was restored, and revision ${revision} no longer matches what this watch received: read the keys again`;
	}
}

/** The lease has expired, was revoked, or could not be renewed in time. In the last case, it may expire at any moment. */
export class LeaseLostError extends Error {
	override readonly name = 'LeaseLostError';
}
