/** Tracks how far a backup is, and reports it regularly. A backup that ends within the first interval reports nothing. */
import { oncePerInterval } from '../../../storage/fs/snapshot-progress.ts';

export interface BackupProgress {
	readonly step: 'export' | 'upload' | 'verify';
	/** The bytes of the file that this step has written or transferred. */
	readonly bytes: number;
	/** The size of the file, or 0 until it is known. */
	readonly totalBytes: number;
}

export type ReportBackup = (progress: BackupProgress) => void;

export class BackupTracker {
	progress: BackupProgress = { step: 'export', bytes: 0, totalBytes: 0 };
	/** Must be called often. A timer would not fire, because most steps block the thread. */
	readonly reportIfDue: () => void;

	constructor(report: ReportBackup, now: () => number) {
		this.reportIfDue = oncePerInterval(() => report(this.progress), now);
	}

	/** Begins a step, and counts the bytes that it transfers. */
	async *count(step: BackupProgress['step'], content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
		const { totalBytes } = this.progress;
		let bytes = 0;
		for await (const chunk of content) {
			// The digest that follows the file is not counted.
			bytes = Math.min(totalBytes, bytes + chunk.length);
			this.progress = { step, bytes, totalBytes };
			yield chunk;
		}
	}
}
