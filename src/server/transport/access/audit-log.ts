/**
 * Writes the audit log as JSON lines, to a file with mode 0600 or to standard error. Writing never blocks a request. If the destination is full or
 * slow, entries are buffered up to a limit. Further entries are dropped, and a later line reports how many were lost.
 */
import { constants, writeSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { FatalError } from '../../../base/exit-codes.ts';
import { counter, type Metric } from '../../../base/metric.ts';
import { readOnlyHint, reasonOf } from '../../../base/reason.ts';
import type { Logger } from '../../../protocol/interfaces/logger.ts';
import { STANDARD_ERROR, unblocked } from '../../../runtime/logging/non-blocking.ts';
import type { Audit, AuditEntry } from '../../auth/audit.ts';

const OWNER_ONLY = 0o600;
/** With O_NONBLOCK, a write to a full named pipe fails instead of blocking. */
const APPEND_FLAGS = constants.O_WRONLY | constants.O_APPEND | constants.O_CREAT | (constants.O_NONBLOCK ?? 0);
const WAITING_MAX = 16_384;
const WAITING_CHARACTERS_MAX = 8 * 2 ** 20;
const BATCH_LINES_MAX = 1_024;
const RETRY_MILLISECONDS = 100;
const STANDARD_ERROR_NAME = 'stderr';

/** Entries lost on this thread since startup. */
let lostTotal = 0;

export function auditMetrics(): readonly Metric[] {
	const help = 'Audit log entries dropped because the disk was full or the reader too slow.';
	return [counter('quorate_audit_entries_lost_total', help, lostTotal)];
}

export interface AuditTarget {
	/** Resolves with the number of bytes written. Rejects if none could be written. */
	write(bytes: Uint8Array): Promise<number>;
	close(): Promise<void>;
}

export class AuditLog implements Audit {
	readonly #target: AuditTarget;
	readonly #logger: Logger;
	#waiting: string[] = [];
	#waitingCharacters = 0;
	/** Entries dropped since the last line that reported a loss. */
	#dropped = 0;
	#isWritable = true;
	#isClosing = false;
	/** Settles when all buffered entries are written. */
	#writing: Promise<void> | null = null;

	/** Throws FatalError if the file cannot be opened. */
	static async open(path: string, logger: Logger): Promise<AuditLog> {
		if (path === STANDARD_ERROR_NAME) {
			return new AuditLog({ write: async (bytes) => writeSync(unblocked(STANDARD_ERROR), bytes), close: async () => {} }, logger);
		}
		try {
			return new AuditLog(fileTarget(await open(path, APPEND_FLAGS, OWNER_ONLY)), logger);
		} catch (error) {
			throw new FatalError('bad_config', `--audit-log: cannot open ${path}: ${reasonOf(error)}${readOnlyHint(error)}`, { cause: error });
		}
	}

	constructor(target: AuditTarget, logger: Logger) {
		this.#target = target;
		this.#logger = logger;
	}

	record(entry: AuditEntry): void {
		if (this.#waiting.length >= WAITING_MAX || this.#waitingCharacters >= WAITING_CHARACTERS_MAX) {
			this.#lose(1);
			return;
		}
		const line = `${JSON.stringify({ ts: new Date().toISOString(), ...entry })}\n`;
		this.#waiting.push(line);
		this.#waitingCharacters += line.length;
		this.#writing ??= this.#write();
	}

	/** Writes the buffered entries and closes the target. Failed writes are no longer retried, so their entries are lost. */
	async close(): Promise<void> {
		this.#isClosing = true;
		await this.#writing;
		await this.#target.close();
	}

	async #write(): Promise<void> {
		while (this.#waiting.length > 0) {
			const lines = this.#waiting.splice(0, BATCH_LINES_MAX);
			const text = lines.join('');
			this.#waitingCharacters -= text.length;
			if (!(await this.#writeAll(Buffer.from(text)))) {
				this.#lose(lines.length);
			} else if (this.#dropped > 0 && this.#waiting.length === 0) {
				const lost = this.#dropped;
				this.#dropped = 0;
				await this.#writeAll(Buffer.from(`${JSON.stringify({ ts: new Date().toISOString(), lost })}\n`));
			}
		}
		this.#writing = null;
	}

	/** Retries until all bytes are written. Returns false if a write fails while the log is closing. */
	async #writeAll(bytes: Uint8Array): Promise<boolean> {
		for (let done = 0; done < bytes.length;) {
			try {
				done += await this.#target.write(bytes.subarray(done));
				this.#isWritable = true;
			} catch (error) {
				if (this.#isClosing) {
					return false;
				}
				this.#maybeWarn(error);
				await delay(RETRY_MILLISECONDS);
			}
		}
		return true;
	}

	/** Logs once per outage. */
	#maybeWarn(error: unknown): void {
		if (this.#isWritable) {
			this.#isWritable = false;
			this.#logger.log('error', 'cannot write the audit log; entries are buffered, and dropped once the buffer is full', {
				error: reasonOf(error),
			});
		}
	}

	#lose(entries: number): void {
		this.#dropped += entries;
		lostTotal += entries;
	}
}

function fileTarget(file: FileHandle): AuditTarget {
	return { write: async (bytes) => (await file.write(bytes)).bytesWritten, close: () => file.close() };
}
