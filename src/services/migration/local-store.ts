/** This member's store, as the tasks of a migration use it: its current migration state, a way to wait for changes, and the proposal of steps. */
import type { ReadView } from '../../base/engine.ts';
import { CODES, codeRow } from '../../base/error-codes.ts';
import { COMMAND_KIND } from '../../protocol/command.ts';
import type { ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import { MEMBER_IDENTITY } from '../../state/auth/identity.ts';
import { type Migration, readMigration } from '../../state/migration/record.ts';
import { encodeStep, type Step } from '../../state/migration/steps.ts';

export type LocalWorker = Pick<ApiWorker, 'reader' | 'revision' | 'propose' | 'awaitLinearizable' | 'requestLease'>;

/** A request to this cluster has failed. `detail` is the reason for a refusal, or empty. */
export class LocalError extends Error {
	readonly code: number;
	readonly detail: string;

	constructor(code: number, detail = '') {
		super(detail === '' ? (codeRow(code) ?? CODES.timeout).text : detail);
		this.code = code;
		this.detail = detail;
	}
}

const decoder = new TextDecoder();

export class LocalStore {
	/** As of the last call of `refresh`. */
	migration: Migration | null = null;
	readonly worker: LocalWorker;
	readonly #waiters = new Set<() => void>();

	constructor(worker: LocalWorker) {
		this.worker = worker;
	}

	get revision(): number {
		return this.worker.revision;
	}

	read<T>(work: (view: ReadView) => T): T {
		return this.worker.reader.read(work);
	}

	/** Must be called whenever a step may have been applied. */
	refresh(): void {
		this.migration = this.read(readMigration);
		for (const check of this.#waiters) {
			check();
		}
	}

	/** Resolves to true once the condition holds, or to false after the timeout or when the signal aborts. */
	until(condition: () => boolean, milliseconds: number, signal?: AbortSignal): Promise<boolean> {
		if (condition() || signal?.aborted === true) {
			return Promise.resolve(condition());
		}
		return new Promise((resolve) => {
			const finish = (): void => {
				clearTimeout(timer);
				signal?.removeEventListener('abort', finish);
				this.#waiters.delete(check);
				resolve(condition());
			};
			const check = (): void => (condition() ? finish() : undefined);
			const timer = setTimeout(finish, milliseconds);
			signal?.addEventListener('abort', finish);
			this.#waiters.add(check);
		});
	}

	/** Resolves once the step is applied and readable. Rejects with a LocalError. */
	step(step: Step, payload?: Uint8Array): Promise<void> {
		const kind = step.kind === 'start' ? COMMAND_KIND.migration_start : COMMAND_KIND.migration_step;
		return new Promise((resolve, reject) => {
			const done = (code: number, response: Uint8Array): void =>
				code === CODES.ok.code ? resolve() : reject(new LocalError(code, decoder.decode(response)));
			this.worker.propose(kind, encodeStep(step, payload), done, MEMBER_IDENTITY);
		});
	}

	/** Waits until this member has applied everything that its own cluster has committed. Rejects with a LocalError. */
	catchUp(): Promise<void> {
		return new Promise((resolve, reject) =>
			this.worker.awaitLinearizable((code) => (code === CODES.ok.code ? resolve() : reject(new LocalError(code)))),
		);
	}
}
