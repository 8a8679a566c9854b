/** What a drill has done, as commands that a person can repeat, with its first failure and the members' logs. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export class Report {
	readonly #logs = new Map<string, () => string>();
	readonly #failure = Promise.withResolvers<never>();
	/** Rejects at the first failure that is found in the background. */
	readonly failed = this.#failure.promise;

	command(host: string, text: string): void {
		this.#print(`${host}$ ${text}`);
	}

	comment(text: string): void {
		this.#print(`# ${text.trim().replaceAll('\n', '\n       # ')}`);
	}

	fail(error: Error): void {
		this.#failure.reject(error);
	}

	addLog(name: string, read: () => string): void {
		this.#logs.set(name, read);
	}

	saveLogs(directory: string): void {
		mkdirSync(directory, { recursive: true });
		for (const [name, read] of this.#logs) {
			writeFileSync(join(directory, `${name}.log`), read());
		}
	}

	#print(line: string): void {
		console.log(`${new Date().toISOString().slice(14, 21)} ${line}`);
	}
}
