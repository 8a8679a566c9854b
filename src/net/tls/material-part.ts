/** A part of a port's TLS material, such as a key pair or a CRL. It keeps its last usable content, whatever happens to the other parts. */
import { statSync } from 'node:fs';
import type { Logger } from '../../protocol/interfaces/logger.ts';

/** An unusable file. The message starts with the option that names it. */
export class TlsFileError extends Error {
	override readonly name = 'TlsFileError';
}

export class Part<Value> {
	/** The option that names the first file. */
	readonly option: string;
	readonly paths: readonly string[];
	readonly #load: (option: string, isReload: boolean) => Value;
	#stamp: string;
	#value: Value;
	#failure: TlsFileError | null = null;

	/** Empty paths are ignored. `load` throws TlsFileError if the files are unusable. */
	constructor(option: string, paths: readonly string[], load: (option: string, isReload: boolean) => Value) {
		this.option = option;
		this.paths = paths.filter((path) => path !== '');
		this.#load = load;
		this.#stamp = this.paths.map(stampOfFile).join();
		this.#value = load(option, false);
	}

	get value(): Value {
		return this.#value;
	}

	get isUnusable(): boolean {
		return this.#failure !== null;
	}

	/** Returns true if the value has been replaced. */
	maybeReload(logger: Logger): boolean {
		const stamp = this.paths.map(stampOfFile).join();
		const hasChanged = stamp !== this.#stamp;
		// A failed read, with EMFILE for example, may succeed later although the file has not changed.
		const hasReadFailed = this.#failure?.cause instanceof Error && 'syscall' in this.#failure.cause;
		if (!hasChanged && !hasReadFailed) {
			return false;
		}
		this.#stamp = stamp;
		try {
			this.#value = this.#load(this.option, true);
			this.#failure = null;
			return true;
		} catch (error) {
			if (!(error instanceof TlsFileError)) {
				throw error;
			}
			if (hasChanged || error.message !== this.#failure?.message) {
				logger.log('error', 'cannot use the changed TLS files; keeping the previous ones', { error: error.message });
			}
			this.#failure = error;
			return false;
		}
	}
}

/** Changes whenever the file is written or replaced. */
export function stampOfFile(path: string): string {
	try {
		const { ino, size, mtimeMs, ctimeMs } = statSync(path);
		return `${ino}/${size}/${mtimeMs}/${ctimeMs}`;
	} catch (error) {
		// The next attempt to read the file reports the error.
		return String(error);
	}
}
