/**
 * Expires v2 nodes, as etcd does. Every 500 ms, the leader checks whether a TTL has run out. If so, it proposes a command that carries its current
 * time, which all members use as the cutoff. Nothing expires without a leader.
 */

import { COMMAND_KIND } from '../../protocol/command.ts';
import { firstDeadline } from '../../state/v2/deadlines.ts';
import { encodeV2Sync, hasMoreExpired } from '../../state/v2/expiry.ts';
import type { LeaderProposer } from './leader-commands.ts';
import type { JobPorts } from './ports.ts';

export interface V2ExpiryOptions {
	/** Interval between checks. */
	readonly intervalTicks: number;
	/** Unix time in milliseconds. Deadlines use the wall clock so that they survive restarts and leader changes. */
	readonly now: () => number;
}

export interface V2ExpiryPorts extends Pick<JobPorts, 'environment' | 'mayRun'> {
	readonly proposer: LeaderProposer;
}

export class V2Expiry {
	readonly #options: V2ExpiryOptions;
	readonly #ports: V2ExpiryPorts;
	#ticksLeft: number;
	#isInFlight = false;

	constructor(options: V2ExpiryOptions, ports: V2ExpiryPorts) {
		this.#options = options;
		this.#ports = ports;
		this.#ticksLeft = options.intervalTicks;
	}

	tick(): void {
		this.#ticksLeft -= 1;
		const { proposer, environment, mayRun } = this.#ports;
		if (this.#ticksLeft > 0 || this.#isInFlight || proposer.leadingTerm === null || !mayRun()) {
			return;
		}
		this.#ticksLeft = this.#options.intervalTicks;
		const first = environment.engine.read(firstDeadline);
		const cutoff = this.#options.now();
		if (first === null || first.at > cutoff) {
			return;
		}
		this.#isInFlight = proposer.propose(COMMAND_KIND.v2_sync, encodeV2Sync(cutoff), (outcome) => {
			this.#isInFlight = false;
			if (outcome.kind === 'settled' && hasMoreExpired(outcome.response)) {
				this.#ticksLeft = 0;
			}
		});
	}
}
