/**
 * Replicates the election timeout that automatic tuning (--tuning=auto) chooses. The leader proposes each new timeout as a command, and every member
 * passes it to its Raft core once applied. The log stores milliseconds; the core uses ticks. With tuning off, the core ignores them.
 */

import { RAFT_WORKER_ID, toRequestId } from '../../base/brand.ts';
import { MILLISECONDS_PER_SECOND, ticksOf } from '../../base/duration.ts';
import { counter, gauge, type Metric } from '../../base/metric.ts';
import { COMMAND_KIND, encodeCommand } from '../../protocol/command.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { RaftStatus } from '../../protocol/messages.ts';
import type { RaftConfig } from '../../raft/config.ts';
import type { RaftCore } from '../../raft/core.ts';
import { ENTRY_KIND } from '../../raft/state.ts';
import { MEMBER_IDENTITY } from '../../state/auth/identity.ts';
import { encodeTune } from '../../state/members/tuning-record.ts';

const BOOTS = 2 ** 48;

export class RaftTuning {
	readonly #self: RaftConfig['self'];
	/** The boot ID for tuning commands. It differs from the ID of this process, so that the store sends no response for them. */
	readonly #boot: number;
	readonly #tickMilliseconds: number;
	readonly #logger: Logger;
	#proposals = 0;

	constructor({ self, boot }: Pick<RaftConfig, 'self' | 'boot'>, tickMilliseconds: number, logger: Logger) {
		this.#self = self;
		this.#boot = (boot + 1) % BOOTS;
		this.#tickMilliseconds = tickMilliseconds;
		this.#logger = logger;
	}

	/** Called when the store has applied a new election timeout. */
	tuned(core: RaftCore, electionMilliseconds: number): void {
		core.step({ kind: 'tuned', electionTicks: ticksOf(this.#tickMilliseconds)(electionMilliseconds) });
		const { electionTicks, heartbeatTicks } = core.timing;
		this.#logger.log('info', 'election timeout in effect', {
			'election-ms': electionTicks * this.#tickMilliseconds,
			'heartbeat-ms': heartbeatTicks * this.#tickMilliseconds,
		});
	}

	/** Called after each tick. Only a leader ever proposes. */
	maybePropose(core: RaftCore): void {
		const proposedTicks = core.takeTimeoutProposal();
		if (proposedTicks === null) {
			return;
		}
		const { term } = core.status();
		this.#proposals += 1;
		const requestId = toRequestId(RAFT_WORKER_ID, this.#proposals);
		const origin = { slot: this.#self, boot: this.#boot, requestId };
		const body = encodeTune(proposedTicks * this.#tickMilliseconds);
		const data = encodeCommand({ kind: COMMAND_KIND.tune, origin, term, identity: MEMBER_IDENTITY, body });
		core.step({ kind: 'propose', onlyTerm: term, requestId, entryKind: ENTRY_KIND.command, data });
		this.#logger.log('info', 'proposed a new election timeout', { 'election-ms': proposedTicks * this.#tickMilliseconds });
	}

	timeouts({ timing }: RaftCore): RaftStatus['timeouts'] {
		const milliseconds = (ticks: number): number => Math.round(ticks * this.#tickMilliseconds);
		return { heartbeatMs: milliseconds(timing.heartbeatTicks), electionMs: milliseconds(timing.electionTicks) };
	}

	metrics(core: RaftCore | null): readonly Metric[] {
		const seconds = (ticks: number): number => (ticks * this.#tickMilliseconds) / MILLISECONDS_PER_SECOND;
		const timing = core?.timing ?? { electionTicks: 0, heartbeatTicks: 0 };
		return [
			gauge('quorate_tuning_election_timeout_seconds', 'Election timeout currently in effect.', seconds(timing.electionTicks)),
			gauge('quorate_tuning_heartbeat_interval_seconds', 'Heartbeat interval currently in effect.', seconds(timing.heartbeatTicks)),
			counter('quorate_tuning_proposals_total', 'Election timeout changes proposed by this member as leader.', this.#proposals),
		];
	}
}
