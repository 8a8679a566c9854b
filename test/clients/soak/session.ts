/**
 * Controls a program that holds watches and leases with one client library, and adds no recovery of its own. The program is started with
 * `session ENDPOINTS USER PASSWORD`, and reads one command from each line of its input:
 *
 *   watch KEY       Watches the key, and prints `event KEY VALUE` for each put.
 *   lease KEY TTL   Puts the key with a new lease, and keeps the lease alive.
 *   put KEY         Puts the key. Only the Go program has this command.
 *
 * It prints `done KEY` when it is ready for the next command, and `error KEY TEXT` for each error that the library reports.
 */
import { createInterface } from 'node:readline';
import { type Child, startProgram } from '../../support/processes/child-process.ts';
import { waitingFor } from '../../support/waits.ts';
import type { Program } from './programs.ts';

export class Session {
	readonly errors: string[] = [];
	readonly #child: Child;
	readonly #values = new Map<string, string>();

	constructor({ command, args }: Program, options: { readonly endpoints: readonly string[]; readonly credentials: readonly string[] }) {
		this.#child = startProgram(command, [...args, 'session', options.endpoints.join(','), ...options.credentials]);
		createInterface({ input: this.#child.process.stdout }).on('line', (line) => {
			const [kind, key = '', value = ''] = line.split(' ');
			if (kind === 'event') {
				this.#values.set(key, value);
			} else if (kind === 'error') {
				this.errors.push(line);
			}
		});
	}

	/** Each command must have its own key. */
	execute(command: 'watch' | 'lease' | 'put', key: string, ttl?: number): Promise<void> {
		this.#child.writeInput(ttl === undefined ? `${command} ${key}\n` : `${command} ${key} ${ttl}\n`);
		return waitingFor(`${command} ${key}`, this.#child.waitForOutput(new RegExp(`done ${key}\\n`)));
	}

	/** The value in the latest event of this key. */
	latestValue(key: string): string | null {
		return this.#values.get(key) ?? null;
	}

	async close(): Promise<void> {
		this.#child.process.kill('SIGKILL');
		await this.#child.ended;
	}
}
