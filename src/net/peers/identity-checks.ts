/** Periodically checks what the peers' connections reveal about this member: that it is a stranger (strangers.ts), or that it has moved. */
import type { Slot } from '../../base/brand.ts';
import { FatalError } from '../../base/exit-codes.ts';
import type { Executor } from '../../protocol/interfaces/executor.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { CHANNEL } from '../../protocol/messages.ts';
import { updateCommandFor } from '../../state/members/moved.ts';
import type { InboundStreams } from './inbound-streams.ts';
import type { OutgoingPeer } from './outgoing.ts';
import type { PeerRoster, RosterOptions } from './roster.ts';
import { StrangerVerdict } from './strangers.ts';
import type { PeerTiming } from './timing.ts';

export interface IdentityCheckOptions extends RosterOptions {
	readonly timing: PeerTiming;
	readonly executor: Executor;
	readonly logger: Logger;
}

export interface IdentityCheckPorts {
	readonly roster: PeerRoster;
	readonly peers: ReadonlyMap<Slot, OutgoingPeer>;
	readonly inbound: InboundStreams;
}

/** A member that no peer has dialed by this check reports whether its peer URLs have changed. */
const MOVED_AT_CHECK = 3;

export class IdentityChecks {
	readonly #options: IdentityCheckOptions;
	readonly #ports: IdentityCheckPorts;
	readonly #strangerVerdict: StrangerVerdict;
	#checkCount = 0;

	constructor(options: IdentityCheckOptions, ports: IdentityCheckPorts) {
		this.#options = options;
		this.#ports = ports;
		this.#strangerVerdict = new StrangerVerdict(options.restoredState, options.timing);
	}

	/** Called once per probe interval. */
	check(): void {
		if (this.#ports.peers.size > 0 && ++this.#checkCount === MOVED_AT_CHECK) {
			this.#maybeLogMove();
		}
		this.#maybeExitAsStranger();
	}

	#maybeExitAsStranger(): void {
		const { roster, peers, inbound } = this.#ports;
		const voters = roster.members.filter(({ isLearner }) => isLearner !== true);
		// A voter that has connected shares this member's state, whatever runs at its listed URL.
		const refusals = voters.map(({ slot }) => (inbound.kindOf(slot, CHANNEL.control) === null ? (peers.get(slot)?.otherState ?? null) : null));
		const reason = this.#strangerVerdict.check(refusals);
		if (reason !== null) {
			this.#options.executor.run(() => {
				throw new FatalError('data_dir_foreign', reason);
			});
		}
	}

	/** If a peer has dialed this member, the member list is right, and only the flag is outdated. */
	#maybeLogMove(): void {
		const { selfId, advertiseUrls, logger } = this.#options;
		const self = this.#ports.roster.members.find(({ id }) => id === selfId);
		const remedy = self === undefined ? null : updateCommandFor(self, advertiseUrls.join(','));
		if (remedy !== null && !this.#ports.inbound.hasDirect) {
			const message = 'no peer has dialed this member, and the member list has other peer URLs than it advertises; if it has moved, update the list';
			logger.log('warn', message, { 'listed-peer-urls': self?.urls ?? [], remedy });
		}
	}
}
