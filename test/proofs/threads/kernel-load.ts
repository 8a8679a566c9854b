/** Measures the load of a member's actor threads from outside, with the kernel's figures. */
import { readFileSync } from 'node:fs';
import { delay } from '../../support/eventually.ts';
import { actorThreads } from '../../support/processes/cpu-limits.ts';

/** Fractions of the elapsed time. */
export interface KernelLoad {
	readonly name: string;
	readonly working: number;
	readonly waitingForCpu: number;
	/** The kernel does not add this up by default, so it is the fraction of the samples in which the thread was in uninterruptible sleep. */
	readonly blocked: number;
}

const SAMPLE_MS = 5;

export async function measureKernelLoad(pid: number, isDone: () => boolean): Promise<readonly KernelLoad[]> {
	const read = (id: number, file: string): string => readFileSync(`/proc/${pid}/task/${id}/${file}`, 'utf8');
	const millisecondsOf = (id: number) =>
		read(id, 'schedstat')
			.split(' ', 2)
			.map((nanoseconds) => Number(nanoseconds) / 1e6);
	const threads = [...actorThreads(pid)].map(([id, name]) => ({ id, name, before: millisecondsOf(id), blockedSamples: 0 }));
	const began = performance.now();
	let samples = 0;
	for (; !isDone(); samples++) {
		await delay(SAMPLE_MS);
		for (const thread of threads) {
			thread.blockedSamples += read(thread.id, 'stat').includes(') D ') ? 1 : 0;
		}
	}
	const elapsed = performance.now() - began;
	return threads.map(({ id, name, before, blockedSamples }) => {
		const [working, waitingForCpu] = millisecondsOf(id).map((now, i) => (now - before[i]) / elapsed);
		return { name, working, waitingForCpu, blocked: blockedSamples / samples };
	});
}
