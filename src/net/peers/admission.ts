/**
 * Decides which process may act as one peer, and detects clones. A *clone* is a process that runs on a copy of a member's data directory while the
 * member runs too. Raft would count the votes and fsyncs of both as one member's, so each could complete a quorum on its side of a partition.
 *
 * Each process has a random ID. The *incumbent* is the process at the other end of the control link. These are the rules:
 *
 * 1. While there is an incumbent, no stream to or from another process is admitted, not even at the member's listed URL. The incumbent may have
 *    acknowledged writes that the other lacks, as when the old machine of a moved member boots again. The other process becomes a *suspect*.
 * 2. If the incumbent responds to a storage probe (probes.ts) that was sent after the suspect appeared, the suspect is a clone, and is never admitted.
 *    If the link goes down first, the suspicion is dropped.
 * 3. The refusal of a clone names its process ID. The process that receives its own ID marks its data directory and exits, and no process starts on
 *    a marked directory (storage/fs/clone-marker.ts). The decision thus outlasts restarts of the clone and of its peers. A process ignores the
 *    refusal while it has an incumbent for that peer, because the refusal then comes from a copy of the peer.
 *
 * Strangers (strangers.ts) are refused before these rules apply. A member's only data directory is then never marked. A marked process ran before the probe was sent, and again when the refusal arrived. In between, the
 * incumbent made a durable write, so both had a working directory at the same time, which the lock of one directory rules out. A process that has
 * lost its volume to another machine still holds its lock, but cannot write. Its successor remains a suspect until that process has ended. This
 * argument needs no clock, so pauses and delays cannot break it. A delayed request can make a process that has already ended look like a clone, but
 * its successor has another ID.
 *
 * A copy that is not convicted while its peer has an incumbent cannot be told from a member that has moved, and becomes the incumbent. Neither can a copy
 * of a running process's memory, which has the same ID.
 */

/** Limits the suspects, and the clones. The oldest are forgotten first. */
const PROCESSES_MAX = 64;

export type Verdict = 'admitted' | 'suspect' | 'clone';

export type ProcessId = string;

export class PeerAdmission {
	#incumbent: ProcessId | null = null;
	/** Both are counted on the current control connection. */
	#probes = 0;
	#responses = 0;
	/** For each suspect, the number of probes that had been sent when it appeared. */
	readonly #suspects = new Map<string, number>();
	readonly #clones = new Set<string>();

	/** While this is true, the caller should send a probe whenever none is in flight. */
	get hasSuspects(): boolean {
		return this.#suspects.size > 0;
	}

	/** Must be called when the control link comes up, and with null when it goes down. */
	setIncumbent(id: ProcessId | null): void {
		this.#incumbent = id;
		this.#probes = 0;
		this.#responses = 0;
		this.#suspects.clear();
	}

	/** Must be called for each handshake, whichever side has dialed. */
	judge(id: ProcessId): Verdict {
		if (this.#clones.has(id)) {
			return 'clone';
		}
		if (this.#incumbent === null || id === this.#incumbent) {
			return 'admitted';
		}
		if (!this.#suspects.has(id)) {
			this.#suspects.set(id, this.#probes);
			forgetOldest(this.#suspects);
		}
		return 'suspect';
	}

	probeSent(): void {
		this.#probes += 1;
	}

	/**
	 * Responses carry no number, and may arrive long after their sender has ended. But each probe gets at most one, so once there are more responses
	 * than earlier probes, one of them belongs to a later probe.
	 */
	responsesReceived(count: number): void {
		this.#responses += count;
		for (const [id, earlierProbes] of this.#suspects) {
			if (this.#responses > earlierProbes) {
				this.#suspects.delete(id);
				this.#clones.add(id);
				forgetOldest(this.#clones);
			}
		}
	}
}

/** The listed URL comes first: a link accepts a reverse connection (reverse/dialer.ts) only after its own dial has failed. */
export function needsReverse(link: { readonly isUp: boolean; readonly dialError: string | null }): boolean {
	return !link.isUp && link.dialError !== null;
}

/** The body of the response that refuses a clone. The clone compares it with its own ID, so this text is a part of the protocol. */
export function cloneRefusalFor(id: ProcessId): string {
	return `process ${id} is a clone: another process is running as this member`;
}

function forgetOldest(processes: Set<string> | Map<string, number>): void {
	const [oldest] = processes.keys();
	if (oldest !== undefined && processes.size > PROCESSES_MAX) {
		processes.delete(oldest);
	}
}
