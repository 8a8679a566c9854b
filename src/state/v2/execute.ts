/** Executes a v2 command in the store and returns the encoded response. A malformed body never causes an exception. */
import type { WriteView } from '../../base/engine.ts';
import { GUEST, mayAccess } from './auth/permissions.ts';
import { readState, refuse } from './nodes.ts';
import { decodeV2Request } from './request-codec.ts';
import { encodeEvent, encodeFailure, type V2Context } from './response-codec.ts';
import { countMutation } from './stats.ts';
import { mutate } from './tree.ts';

const INSUFFICIENT = new TextEncoder().encode('Insufficient credentials');
const UNKNOWN_REQUEST = new TextEncoder().encode('etcdserver: unknown method');

/** Runs in the store's transaction. `context` is the log position of the command. */
export function executeV2(view: WriteView, body: Uint8Array, context: V2Context): Uint8Array {
	const request = decodeV2Request(body);
	if (request === null) {
		return encodeFailure(refuse('raft_internal', UNKNOWN_REQUEST, readState(view).index), context);
	}
	// Check permissions again, because they may have changed since the API worker checked them.
	if (!mayAccess(view, request.user ?? GUEST, { path: request.path, recursive: request.recursive, write: true })) {
		return encodeFailure(refuse('unauthorized', INSUFFICIENT, 0), context);
	}
	const result = mutate(view, request);
	countMutation(view, request.operation, result);
	return result.ok ? encodeEvent(result, request.quiet, context) : encodeFailure(result, context);
}
