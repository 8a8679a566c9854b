/** Writes and reads increasing registers (max-register.ts) at every member until it is stopped, to detect stale reads during any fault. */
import assert from 'node:assert/strict';
import { KvClient } from '../clients/kv-client.ts';
import { delay, eventually } from '../eventually.ts';
import { isFullForm } from '../full-form.ts';
import type { Member } from '../members/member.ts';
import { MaxRegister, toRegisterValue } from './max-register.ts';

const REGISTERS = 4;
/** The pause between a client's requests in the short run, which tests ordering and not load. */
const INTERVAL_MS = 20;
/** The pause after a failed write or read. */
const PAUSE_MS = 50;
/** Longer than any pause of a member, because the response after the member resumes is the one that could be stale. */
const READ_DEADLINE_MS = 15_000;
const WRITE_DEADLINE_MS = 2_000;

export class RegisterLoad {
	readonly registers = Array.from({ length: REGISTERS }, (_, i) => new MaxRegister(`register/${i}`));
	readonly #clients: readonly (readonly [string, KvClient])[];
	readonly #pending = new Set<Promise<void>>();
	readonly #intervalMs: number;
	#isStopping = false;

	/** `intervalMs` applies only to the short run. */
	constructor(members: readonly Member[], intervalMs = INTERVAL_MS) {
		this.#intervalMs = isFullForm ? 0 : intervalMs;
		this.#clients = members.map((member) => [member.name, new KvClient(member.clientUrl)]);
	}

	async start(): Promise<void> {
		const [first] = this.#clients;
		for (const register of this.registers) {
			await first?.[1].put(register.key, toRegisterValue(0));
		}
		for (const [name, client] of this.#clients) {
			for (const register of this.registers) {
				this.#track(this.#repeat(() => this.#write(client, register)));
				this.#track(this.#repeat(() => this.#read(name, client, register, READ_DEADLINE_MS)));
			}
		}
	}

	/** Starts one read of each register at the named member. Only `stop` waits for these reads. */
	fireReads(name: string): void {
		for (const [at, client] of this.#clients) {
			if (at === name) {
				for (const register of this.registers) {
					this.#track(this.#read(name, client, register, READ_DEADLINE_MS));
				}
			}
		}
	}

	async stop(): Promise<void> {
		this.#isStopping = true;
		while (this.#pending.size > 0) {
			await Promise.all(this.#pending);
		}
	}

	/** Reads each register through each member one last time, and closes the clients. */
	async readEverywhere(): Promise<void> {
		for (const [name, client] of this.#clients) {
			for (const register of this.registers) {
				const before = register.reads;
				await eventually(
					async () => {
						await this.#read(name, client, register, WRITE_DEADLINE_MS);
						return register.reads > before;
					},
					{ what: `a linearizable read of ${register.key} at ${name}` },
				);
			}
			client.close();
		}
	}

	async #repeat(once: () => Promise<void>): Promise<void> {
		while (!this.#isStopping) {
			await once();
			if (this.#intervalMs > 0) {
				await delay(this.#intervalMs);
			}
		}
	}

	async #write(client: KvClient, register: MaxRegister): Promise<void> {
		const value = register.beginWrite();
		try {
			await client.putIfGreater(register.key, toRegisterValue(value), WRITE_DEADLINE_MS);
			register.endWrite(value);
		} catch {
			// The outcome is unknown: the write may have been applied, or may be applied later. The register allows both.
			await delay(PAUSE_MS);
		}
	}

	async #read(name: string, client: KvClient, register: MaxRegister, deadlineMs: number): Promise<void> {
		const begun = register.beginRead(name);
		try {
			const value = await client.get(register.key, { deadlineMs });
			assert.ok(value !== null, `${register.key} is missing at ${name}`);
			register.endRead(begun, Number(value));
		} catch (error) {
			if (error instanceof assert.AssertionError) {
				throw error;
			}
			await delay(PAUSE_MS);
		}
	}

	#track(work: Promise<void>): void {
		this.#pending.add(work);
		work.finally(() => this.#pending.delete(work)).catch(() => {});
	}
}
