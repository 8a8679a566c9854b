/** One run of a scenario against one product. It starts the clients, and collects their times and problems. */
import assert from 'node:assert/strict';
import { BYSTANDER, BYSTANDER_DATA } from './bystander.ts';
import { Clients, type Dataset, type Load, problemsOf, type Result } from './clients.ts';
import { awaitEmptyPools } from './pools.ts';
import type { Servers, Setup } from './servers.ts';

export type Scenario = (trial: Trial) => Promise<unknown>;

export interface Transfer {
	readonly label: string;
	/** Null if a call failed. */
	readonly seconds: number | null;
}

/** Few enough that loading data does not depend on how a server treats bursts. */
export const FILL_CALLS = 4;
const POLL_MS = 10;

export class Trial {
	readonly servers: Servers;
	readonly transfers: Transfer[] = [];
	readonly problems: string[] = [];
	readonly notes: string[] = [];
	readonly bystanderResults: Result[] = [];
	/** The highest sample of any member's anonymous memory. A scenario may reset it. */
	peakBytes = 0;
	readonly #abort = new AbortController();
	#bystander: { readonly clients: Clients; readonly ended: Promise<unknown> } | null = null;

	constructor(servers: Servers) {
		this.servers = servers;
	}

	/** These are not part of `problems`. */
	get bystanderProblems(): readonly string[] {
		return this.bystanderResults
			.map(problemsOf)
			.filter((text) => text !== '')
			.map((text) => `bystander: ${text}`);
	}

	/** Never rejects: an exception, a timeout or a crash of a member is recorded as a problem. */
	async play(setup: Setup, scenario: Scenario, secondsMax: number): Promise<this> {
		const timeout = setTimeout(() => this.#abort.abort(`the case timed out after ${secondsMax} s`), secondsMax * 1_000);
		const poll = setInterval(() => {
			this.peakBytes = Math.max(this.peakBytes, ...this.servers.all.map(({ group }) => group.anonymousBytes));
			// Clients would otherwise retry until their deadlines.
			if (this.servers.all.some(({ member }) => member.lines.length > 0 && !member.isRunning)) {
				this.#abort.abort('a member exited');
			}
		}, POLL_MS);
		try {
			await this.servers.use(setup);
			await this.#startBystander();
			this.peakBytes = 0;
			await scenario(this);
		} catch (error) {
			this.#recordError(error);
		}
		await this.#stopBystander();
		clearTimeout(timeout);
		clearInterval(poll);
		this.#abort.abort('the case ended');
		if (this.servers.product === 'quorate' && this.servers.crashes().length === 0) {
			await awaitEmptyPools(this.servers).then(
				(notes) => this.notes.push(...new Set(notes)),
				(error: unknown) => this.#recordError(error),
			);
		}
		this.problems.push(...this.servers.crashes());
		return this;
	}

	/** Restarts the members. The bystander is disconnected meanwhile. */
	async restart(): Promise<void> {
		await this.#stopBystander();
		await this.servers.restart();
		await this.#startBystander();
	}

	/** By default, clients use the plaintext URLs of all members. They exit with the trial. */
	connect(load: Load): Promise<Clients> {
		const { all, rootPassword } = this.servers;
		return Clients.connect({ endpoints: all.map(({ member }) => member.clientUrl), rootPassword, ...load }, this.#abort.signal);
	}

	/** Loads the keys that earlier cases have not loaded. */
	async fill(data: Dataset, lease: Pick<Load, 'leaseId' | 'leaseSeconds'> = {}): Promise<void> {
		const from = this.servers.loaded.get(data.prefix) ?? 0;
		if (from >= data.keys) {
			return;
		}
		const clients = await this.connect({ operation: 'fill', data, from, calls: FILL_CALLS, deadlineSeconds: 600, ...lease });
		const result = await clients.run();
		await clients.close();
		assert.ok(problemsOf(result) === '', `loading the data: ${problemsOf(result)}`);
		this.servers.loaded.set(data.prefix, data.keys);
		this.notes.push(`loaded in ${result.seconds.toFixed(1)} s`);
	}

	/** Runs the load, and records its errors and reconnections. */
	async check(clients: Clients, label: string = clients.load.operation): Promise<Result> {
		const result = await clients.run();
		if (problemsOf(result) !== '') {
			this.problems.push(`${label}: ${problemsOf(result)}`);
		}
		return result;
	}

	/** Like `check`, and also records the time. */
	async measure(clients: Clients, label: string = clients.load.operation): Promise<Result> {
		const result = await this.check(clients, label);
		this.transfers.push({ label, seconds: Object.keys(result.errors).length === 0 ? result.seconds : null });
		return result;
	}

	/** Connects, measures and disconnects. */
	async transfer(load: Load, label: string = load.operation): Promise<Result> {
		const clients = await this.connect(load);
		const result = await this.measure(clients, label);
		await clients.close();
		return result;
	}

	/** Repeats a load for as long as `work` takes. */
	async beside(load: Load, work: () => Promise<unknown>): Promise<void> {
		const clients = await this.connect({ ...load, isContinuous: true });
		const [{ completed }] = await Promise.all([this.check(clients), work().finally(() => clients.stop())]);
		this.notes.push(`${completed} × ${load.operation} meanwhile`);
	}

	async #startBystander(): Promise<void> {
		await this.fill(BYSTANDER_DATA);
		const clients = await this.connect(BYSTANDER);
		const ended = clients.run().then(
			(result) => this.bystanderResults.push(result),
			(error: unknown) => this.#recordError(error),
		);
		this.#bystander = { clients, ended };
	}

	async #stopBystander(): Promise<void> {
		if (this.#bystander === null) {
			return;
		}
		const { clients, ended } = this.#bystander;
		this.#bystander = null;
		clients.stop();
		await ended;
		await clients.close();
	}

	#recordError(error: unknown): void {
		this.problems.push(error instanceof Error ? error.message : String(error));
	}
}
