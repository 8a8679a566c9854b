/** One member of a test cluster, with methods that inject faults. Any method may be called whether the member is running, paused or stopped. */
import { readFileSync } from 'node:fs';
import { MemberProcess, type ProcessOptions } from './member-process.ts';

export type MemberState = 'running' | 'paused' | 'stopped';

interface Addresses {
	readonly name: string;
	readonly endpoint: string;
	readonly peerPort: number;
}

const STATUS_MILLISECONDS = 1_000;

export class TestMember {
	readonly name: string;
	/** The client URL, `http://127.0.0.1:PORT`. It stays the same across restarts. */
	readonly endpoint: string;
	readonly #peerPort: number;
	readonly #start: ProcessOptions;
	#process: MemberProcess | null = null;
	#isPaused = false;
	/** The peer ports that this member is partitioned from. */
	#cut: readonly number[] = [];
	#id: string | null = null;

	/** @internal */
	constructor({ name, endpoint, peerPort }: Addresses, start: ProcessOptions) {
		this.name = name;
		this.endpoint = endpoint;
		this.#peerPort = peerPort;
		this.#start = start;
	}

	get state(): MemberState {
		return this.#process === null ? 'stopped' : this.#isPaused ? 'paused' : 'running';
	}

	/** The process ID, or null while the member is stopped. */
	get pid(): number | null {
		return this.#process?.pid ?? null;
	}

	/** The member ID in decimal, as in API responses. Null until `cluster.leader()` or `leaderSeen()` has queried the member. */
	get id(): string | null {
		return this.#id;
	}

	/** Returns everything that the member has logged. */
	log(): string {
		return readFileSync(this.#start.logFile, 'utf8');
	}

	/** Kills the member with SIGKILL, which resets its connections without warning. Its data is kept. */
	async kill(): Promise<void> {
		await this.#end('SIGKILL');
	}

	/** Stops the member gracefully with SIGTERM, keeping its data. A leader transfers leadership first. */
	async stop(): Promise<void> {
		await this.resume();
		await this.#end('SIGTERM');
	}

	/** Freezes the member while its connections stay open, like a hung machine. Call `resume` to continue. */
	async pause(): Promise<void> {
		if (this.state === 'running') {
			await this.#process?.send('hold');
			this.#isPaused = true;
		}
	}

	async resume(): Promise<void> {
		if (this.state === 'paused') {
			this.#isPaused = false;
			await this.#process?.send(this.#cutLine());
		}
	}

	/** Kills the member and restarts it with the same data and ports. Resolves once the member serves clients, which requires a quorum. */
	async restart(): Promise<void> {
		await this.kill();
		this.#process = await MemberProcess.start(this.#start, this.#cutLine());
	}

	/** @internal */
	async cutOff(others: readonly TestMember[]): Promise<void> {
		this.#cut = others.map((other) => other.#peerPort);
		if (this.state === 'running') {
			await this.#process?.send(this.#cutLine());
		}
	}

	/** @internal */
	reaches(other: TestMember): boolean {
		return !this.#cut.includes(other.#peerPort);
	}

	/** @internal */
	async keepCompiled(): Promise<void> {
		await this.#process?.send('keep');
	}

	/** @internal */
	async letLeasesAge(ticks: number): Promise<void> {
		if (this.state === 'running') {
			await this.#process?.send(`pass ${ticks}`);
		}
	}

	/** Returns the leader ID that this member reports, or null if the member knows of no leader or does not respond. */
	async leaderSeen(): Promise<string | null> {
		if (this.state !== 'running') {
			return null;
		}
		try {
			const signal = AbortSignal.timeout(STATUS_MILLISECONDS);
			const response = await fetch(`${this.endpoint}/v3/maintenance/status`, { method: 'POST', body: '{}', signal });
			const { header, leader = '0' } = (await response.json()) as { readonly header?: { readonly member_id?: string }; readonly leader?: string };
			this.#id = header?.member_id ?? this.#id;
			return leader === '0' ? null : leader;
		} catch {
			return null;
		}
	}

	#cutLine(): string {
		return `cut ${this.#cut.join(',')}`;
	}

	async #end(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
		const ended = this.#process;
		this.#process = null;
		this.#isPaused = false;
		await ended?.end(signal);
	}
}
