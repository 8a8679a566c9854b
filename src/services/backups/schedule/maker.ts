/** Makes backups on the leader's request, one at a time, and reports the outcome of the last attempt. */
import type { RestoreMarker } from '../restores/marker.ts';
import type { Failed, Outcome } from '../run.ts';
import type { MadeBackup } from '../work/make.ts';
import type { LogStatus } from './log-health.ts';

export interface MakerReport {
	/** The number of backups that this process has started. */
	readonly attempt: number;
	readonly isMaking: boolean;
	/** Outcome of the last attempt, or null while it is running. */
	readonly outcome: Outcome<MadeBackup> | null;
	/** This member's last successful backup. */
	readonly good: MadeBackup | null;
	/** Start time of the last backup that passed a test restore, or 0 if none did. Only a leader of 0.9.0 reads it. */
	readonly restoredAt: number;
	/** Milliseconds since the start of `good` and of the last test restore, on the monotonic clock. Absent if there was none. */
	readonly goodAgeMs?: number;
	readonly restoredAgeMs?: number;
	/** Absent in responses from members of 0.9.0. */
	readonly storeIds?: readonly string[];
	/** Present only if an import created this member's data directory. */
	readonly marker?: RestoreMarker;
	/** Present only if this member was once made the only member of its cluster. */
	readonly forced?: RestoreMarker;
	/** Present only if this member archives the log. */
	readonly log?: LogStatus;
}

export interface MakerPorts {
	/** Resolves with true once the store has applied all acknowledged writes, or with false if that cannot be confirmed. */
	readonly isCurrent: () => Promise<boolean>;
	readonly make: (restores: boolean) => Promise<Outcome<MadeBackup>>;
	readonly monotonic: () => number;
}

const NOT_CURRENT: Failed = { ok: false, kind: 'away', reason: 'the member could not confirm with the leader that its store is up to date' };

export class BackupMaker {
	readonly #ports: MakerPorts;
	#report: MakerReport = { attempt: 0, isMaking: false, outcome: null, good: null, restoredAt: 0 };
	#goodBegan: number | null = null;
	#restoredBegan: number | null = null;
	/** The numbers of successful and failed backups since the process started. */
	readonly counts = { made: 0, failed: 0 };

	constructor(ports: MakerPorts) {
		this.#ports = ports;
	}

	get report(): MakerReport {
		const now = this.#ports.monotonic();
		return {
			...this.#report,
			...(this.#goodBegan === null ? {} : { goodAgeMs: now - this.#goodBegan }),
			...(this.#restoredBegan === null ? {} : { restoredAgeMs: now - this.#restoredBegan }),
		};
	}

	/** Starts a backup unless one is already running. */
	begin(restores: boolean): MakerReport {
		if (!this.#report.isMaking) {
			this.#report = { ...this.#report, attempt: this.#report.attempt + 1, isMaking: true, outcome: null };
			const began = this.#ports.monotonic();
			void this.#make(restores).then((outcome) => this.#end(outcome, began));
		}
		return this.#report;
	}

	async #make(restores: boolean): Promise<Outcome<MadeBackup>> {
		return (await this.#ports.isCurrent()) ? this.#ports.make(restores) : NOT_CURRENT;
	}

	#end(outcome: Outcome<MadeBackup>, began: number): void {
		const report = { ...this.#report, isMaking: false, outcome };
		if (outcome.ok) {
			this.counts.made += 1;
			const { value } = outcome;
			this.#goodBegan = began;
			this.#restoredBegan = value.isRestored ? began : this.#restoredBegan;
			this.#report = { ...report, good: value, restoredAt: value.isRestored ? value.at : report.restoredAt };
		} else {
			this.counts.failed += 1;
			this.#report = report;
		}
	}
}
