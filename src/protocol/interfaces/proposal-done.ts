/**
 * The callback of a proposal, and its link to the client's call. A client that has given up on a write may go on to write the same key through another
 * member. An attempt that is made after that would overwrite the later write.
 */

export interface ClientCall {
	/** True once the client no longer waits for a response: it has canceled the call, its deadline has passed, or its connection has closed. */
	readonly isOver: boolean;
	/** True for a write that undoes an applied one, and that no client would repeat. If it is small, the API worker's limits do not hold it back. */
	readonly isCleanup?: boolean;
}

export interface ProposalDone {
	(code: number, response: Uint8Array): void;
	/** No attempt is made once this call is over. Unset for a write that must happen even then, such as the deletion of a canceled waiter's key. */
	readonly clientCall?: ClientCall | undefined;
}

/** Links a new callback to the call that it responds to. A callback that wraps a linked callback must be linked to the same call. */
export function forCall<Done extends object>(call: ClientCall | undefined, done: Done): Done {
	(done as { clientCall?: ClientCall | undefined }).clientCall = call;
	return done;
}
