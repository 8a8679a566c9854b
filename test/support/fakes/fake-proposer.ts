/** A fake for leader-only proposals. It records them, and completes them when the test calls `settle` or `lose`. */
import type { LeaderDone, LeaderProposer } from '../../../src/actors/store/leader-commands.ts';
import type { Term } from '../../../src/base/brand.ts';
import { EMPTY_BYTES } from '../../../src/base/bytes.ts';
import type { CommandKind } from '../../../src/protocol/command.ts';

export class FakeProposer implements LeaderProposer {
	/** Null if this member is not the leader. */
	leadingTerm: Term | null = 3 as Term;
	readonly proposed: { readonly kind: CommandKind; readonly body: Uint8Array; readonly done: LeaderDone }[] = [];

	propose(kind: CommandKind, body: Uint8Array, done: LeaderDone): boolean {
		this.proposed.push({ kind, body, done });
		return true;
	}

	/** Completes the latest proposal as applied, with this result code. */
	settle(code = 0): void {
		this.proposed.at(-1)?.done({ kind: 'settled', code, response: EMPTY_BYTES });
	}

	/** Completes the latest proposal with an unknown outcome. */
	lose(): void {
		this.proposed.at(-1)?.done({ kind: 'lost' });
	}
}
