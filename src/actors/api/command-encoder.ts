/** Encodes an API worker's proposals as commands for the Raft log. */
import type { RequestId, Term } from '../../base/brand.ts';
import { ByteArena } from '../../base/byte-arena.ts';
import { encodeCommand } from '../../protocol/command.ts';
import { ANONYMOUS } from '../../state/auth/identity.ts';
import { AUTH_NAME_BYTES_MAX } from '../../state/auth/operations.ts';
import type { ApiActorOptions } from './options.ts';
import type { NewProposal } from './waiting-proposals.ts';

export type CommandEncoder = (proposal: NewProposal, term: Term, requestId: RequestId) => Uint8Array;

const COMMAND_BLOCK_BYTES = 2 ** 14;

export function commandEncoder({ selfSlot, boot }: ApiActorOptions): CommandEncoder {
	// An arena works well because consecutive commands are freed at about the same time.
	const arena = new ByteArena(COMMAND_BLOCK_BYTES);
	const allocate = (size: number): Uint8Array => arena.takeToFill(size);
	return ({ kind, body, identity }, term, requestId) => {
		const origin = { slot: selfSlot, boot, requestId };
		// A certificate's common name can exceed the maximum length of a user name. In that case, treat the client as anonymous.
		const sender = identity.user.length > AUTH_NAME_BYTES_MAX ? ANONYMOUS : identity;
		return encodeCommand({ kind, origin, term, identity: sender, body }, allocate);
	};
}
