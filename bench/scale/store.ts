/** A member that is filled with copies of the corpus, with its load generator. Later invocations reuse the data directory. */

import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Command } from '../../test/support/loads/driver.ts';
import { freePorts } from '../../test/support/network/free-ports.ts';
import { usageOf, withDescendants } from '../../test/support/processes/usage.ts';
import { BenchCluster } from '../harness/cluster.ts';
import { FULL_LOAD_CLIENTS, PAGE_SIZE } from '../harness/loads.ts';
import { WAIT_SECONDS_MAX } from '../harness/member.ts';
import { describeSample, type Sample, showNumber } from '../harness/sample.ts';
import { type Overlap, Session } from '../harness/session.ts';
import { type DiskSpace, LargeMember, SYSTEMS, type SystemName } from './member.ts';

export interface StoreOptions {
	readonly system: SystemName;
	readonly gigabytes: number;
	readonly dataRoot: string;
	readonly corpus: string;
	readonly cgroup: string | null;
}

/** Saved next to the data directory once a fill is complete. */
interface Filled {
	/** Measured directly after the first fill. */
	readonly space: DiskSpace;
	/** The server's anonymous memory in MB, after each tenth of the first fill. */
	readonly memory: readonly number[];
	/** The revisions in which the history was written, and the share of them that is compacted. */
	readonly history: { readonly lo: number; readonly hi: number; readonly compacted: number };
}

export const WARMUP_SECONDS = 2;
/** Two minutes. */
export const SETTLE_POLLS_MAX = 1_200;
/** More than the load generator's limit of requests in flight, because each object has at most one. */
const LEASES_MIN = 5_000;
export const QUOTA_BYTES = 100e9;

export class Store {
	readonly options: StoreOptions;
	readonly member: LargeMember;
	#session: Session | null = null;

	static async create(options: StoreOptions): Promise<Store> {
		const [clientPort = 0, peerPort = 0] = await freePorts(2);
		const directory = resolve(options.dataRoot, `scale-${options.system}-${options.gigabytes}${options.cgroup === null ? '' : '-limited'}`);
		const own = { name: 'filled', host: '127.0.0.1', clientPort, peerPort, peerUrl: `http://127.0.0.1:${peerPort}` };
		const settings = { system: SYSTEMS[options.system], cgroups: options.cgroup === null ? [] : [options.cgroup], quotaBytes: QUOTA_BYTES };
		return new Store(options, await LargeMember.create({ ...own, ...settings, directory, founders: [own] }));
	}

	private constructor(options: StoreOptions, member: LargeMember) {
		this.options = options;
		this.member = member;
	}

	get filled(): Filled {
		return JSON.parse(readFileSync(this.#filledPath, 'utf8'));
	}

	get #filledPath(): string {
		return join(this.member.options.directory, 'filled.json');
	}

	async open(): Promise<void> {
		const { member, options } = this;
		const isFilled = existsSync(this.#filledPath);
		if (!isFilled) {
			rmSync(member.options.directory, { recursive: true, force: true });
		}
		// Pages that an earlier process has cached would not count against the cgroup's limit.
		if (isFilled && options.cgroup !== null) {
			this.evictFromCache();
		}
		await member.timeStart();
		await (isFilled ? this.#refill() : this.#fill());
		console.log(`${options.system}: ${member.options.directory} takes ${showNumber(member.diskSpace().directory / 1e9)} GB`);
	}

	async close(): Promise<void> {
		this.#session?.driver.close();
		await this.member.stop();
	}

	/** The member must be stopped, because mapped pages cannot be evicted. */
	evictFromCache(): void {
		for (const path of this.member.files()) {
			execFileSync('dd', [`if=${path}`, 'iflag=nocache', 'count=0', 'status=none']);
		}
	}

	/** Reads the store file into the page cache. */
	loadIntoCache(): void {
		for (const path of this.member.storeFiles()) {
			execFileSync('dd', [`if=${path}`, 'of=/dev/null', 'bs=1M', 'status=none']);
		}
	}

	/** Runs the mix without compactions: at a fixed rate, or at full load if `rate` is null. */
	mix(rate: number | null, seconds: number): Promise<Sample> {
		return this.measure(...mixLoad(rate, seconds));
	}

	async measure(label: string, command: Command): Promise<Sample> {
		return this.#printAndSettle(await (await this.#connected()).observe(label, command));
	}

	/** Measures the mix for as long as `work` takes. */
	async mixDuring(what: string, rate: number, work: () => Promise<unknown>): Promise<Overlap> {
		const [label, command] = mixLoad(rate, WAIT_SECONDS_MAX);
		const { sample, seconds } = await (await this.#connected()).observeDuring(`${label} during ${what}`, command, work);
		return { sample: await this.#printAndSettle(sample), seconds };
	}

	/** Measures the mix during a physical compaction of the next `share` of the history. */
	mixDuringCompaction(rate: number, share: number): Promise<Overlap> {
		const revision = this.takeHistory(share);
		return this.mixDuring('a compaction', rate, () => this.member.compact({ revision, physical: true }));
	}

	/** Marks the next `share` of the history as compacted, and returns the revision at which to compact it. */
	takeHistory(share: number): number {
		const { filled } = this;
		const history = { ...filled.history, compacted: filled.history.compacted + share };
		this.#save({ ...filled, history });
		return Math.round(history.lo + history.compacted * (history.hi - history.lo));
	}

	/** Updates this many random objects. */
	async update(keys: number): Promise<void> {
		await (await this.#connected()).driver.run({ mode: 'fill-corpus', keys, updateShare: 1 });
		await this.settle();
	}

	/** Kills the member after `seconds` at full load. Returns the seconds from the kill until the member is ready again. */
	async crash(seconds: number): Promise<number> {
		const { driver } = await this.#connected();
		const [, command] = mixLoad(null, WAIT_SECONDS_MAX);
		await new Promise((due, fail) => driver.run(command, () => setTimeout(due, seconds * 1_000)).catch(fail));
		const began = performance.now();
		for (const pid of withDescendants(this.member.pids)) {
			process.kill(pid, 'SIGKILL');
		}
		this.disconnect();
		await this.member.stop();
		await this.member.timeStart();
		return (performance.now() - began) / 1_000;
	}

	/** Ends the load generator. The next load starts a new one, which reads the objects' revisions from the store. */
	disconnect(): void {
		this.#session?.driver.close();
		this.#session = null;
	}

	async settle(): Promise<void> {
		await (await this.#connected()).settle(SETTLE_POLLS_MAX);
		execFileSync('sync', ['--file-system', this.member.options.directory]);
	}

	async #printAndSettle(sample: Sample): Promise<Sample> {
		console.log(`${sample.load} on ${this.options.system}\n${describeSample(sample)}`);
		await (await this.#connected()).settle(SETTLE_POLLS_MAX);
		return sample;
	}

	async #connected(): Promise<Session> {
		if (this.#session === null) {
			this.#session = new Session(this.options, new BenchCluster([this.member]));
			await this.#session.connect();
			await this.#session.driver.run({ mode: 'corpus', path: this.options.corpus });
			await this.#session.driver.run({ mode: 'recover' });
		}
		return this.#session;
	}

	async #fill(): Promise<void> {
		await (await this.#connected()).driver.run({ mode: 'fill-leases', keys: LEASES_MIN });
		const { memory, history } = await this.write(this.options.gigabytes, 0.5);
		this.#save({ space: this.member.diskSpace(), memory, history });
	}

	/** Replaces the history if compactions have used up half of it. */
	async #refill(): Promise<void> {
		// The sum of the shares has rounding errors.
		if (this.filled.history.compacted > 0.499) {
			await this.member.compact({ physical: true });
			const { history } = await this.write(this.options.gigabytes / 2, 1);
			this.#save({ ...this.filled, history });
		}
	}

	async write(gigabytes: number, updateShare: number): Promise<Omit<Filled, 'space'>> {
		const { driver } = await this.#connected();
		const [lo, began] = [await this.member.revision(), performance.now()];
		const memory: number[] = [];
		for (let tenth = 1; tenth <= 10; tenth++) {
			await driver.run({ mode: 'fill-corpus', bytes: Math.round(gigabytes * 1e8), updateShare });
			const megabytes = (usageOf(this.member.pids).anonymousMiB * 2 ** 20) / 1e6;
			memory.push(megabytes);
			const written = `${showNumber((gigabytes * tenth) / 10)} of ${gigabytes} GB written in ${showNumber((performance.now() - began) / 1_000)} s`;
			const disk = `${showNumber(this.member.diskSpace().directory / 1e9)} GB on disk`;
			console.log(`${this.options.system}: ${written}, ${disk}, ${showNumber(megabytes)} MB of anonymous memory`);
		}
		await this.settle();
		return { memory, history: { lo, hi: await this.member.revision(), compacted: 0 } };
	}

	#save(filled: Filled): void {
		writeFileSync(this.#filledPath, JSON.stringify(filled));
	}
}

function mixLoad(rate: number | null, seconds: number): readonly [label: string, command: Command] {
	const command = { mode: 'mix', pageSize: PAGE_SIZE, keepsHistory: true, warmup: WARMUP_SECONDS, seconds } as const;
	return rate === null ? ['mix@full', { ...command, clients: FULL_LOAD_CLIENTS }] : [`mix@${Math.round(rate)}/s`, { ...command, rate }];
}
