/**
 * Process metrics that prom-client lacks. They are read from /proc, and are omitted on systems without /proc. The reads are synchronous: these files
 * are not on a disk, and an asynchronous read takes several handoffs to the thread pool, which cost more than the read itself.
 */

import { readdirSync } from 'node:fs';
import { counter, gauge, type Metric } from '../base/metric.ts';
import { orNull } from '../base/reason.ts';
import { withoutSecrets } from '../config/command-line.ts';
import { readText, throttledSeconds } from './process-limits.ts';

const LIMITS = '/proc/self/limits';
const THREADS = '/proc/self/task';
const NETWORK = '/proc/self/net/netstat';
/** The value that Go reports for an unlimited resource. */
const UNLIMITED = 2 ** 64;

export class ProcessMetrics {
	/** Read once, since the limits do not change. */
	readonly #limits = readText(LIMITS);
	/** The nanoseconds that each thread had waited at the last scrape. The total includes threads that have ended. */
	#waits = new Map<string, number>();
	#waitedNanoseconds = 0;

	/** `processText` is the output of prom-client. */
	read(processText: string): readonly Metric[] {
		return [
			...limitMetrics(this.#limits, /^process_open_fds (\d+)/m.exec(processText)?.[1]),
			...networkMetrics(readText(NETWORK)),
			...this.#cpuMetrics(),
		];
	}

	#cpuMetrics(): readonly Metric[] {
		const threads = orNull(() => readdirSync(THREADS)) ?? [];
		const texts = threads.map((thread) => readText(`${THREADS}/${thread}/schedstat`));
		const before = this.#waits;
		this.#waits = new Map();
		for (const [i, thread] of threads.entries()) {
			const waited = Math.max(Number(texts[i]?.split(' ')[1] ?? 0), before.get(thread) ?? 0);
			this.#waits.set(thread, waited);
			this.#waitedNanoseconds += waited - (before.get(thread) ?? 0);
		}
		if (texts.every((text) => text === '')) {
			return [];
		}
		return [
			counter('process_cpu_wait_seconds_total', 'Time for which the threads had work, but waited for a CPU.', this.#waitedNanoseconds / 1e9),
			counter('process_cpu_throttled_seconds_total', "Time for which the container's CPU limit stopped the process.", throttledSeconds()),
		];
	}
}

export function limitMetrics(limits: string, open: string | undefined): readonly Metric[] {
	const files = limitOf(limits, 'Max open files');
	const memory = limitOf(limits, 'Max address space');
	return [
		...(open === undefined ? [] : [gauge('os_fd_used', 'Open file descriptors.', Number(open))]),
		...(files === null ? [] : [gauge('os_fd_limit', 'Maximum number of open file descriptors.', files)]),
		...(memory === null ? [] : [gauge('process_virtual_memory_max_bytes', 'Maximum amount of virtual memory available in bytes.', memory)]),
	];
}

/** Counts traffic for the whole network namespace, including loopback, as etcd does. The kernel has no per-process byte counts. */
export function networkMetrics(netstat: string): readonly Metric[] {
	const [names = [], values = []] = netstat
		.split('\n')
		.filter((line) => line.startsWith('IpExt: '))
		.map((line) => line.split(' '));
	const field = (name: string): number | null => (names.includes(name) ? Number(values[names.indexOf(name)]) : null);
	const received = field('InOctets');
	const sent = field('OutOctets');
	return [
		...(received === null
			? []
			: [counter('process_network_receive_bytes_total', 'Number of bytes received by the process over the network.', received)]),
		...(sent === null ? [] : [counter('process_network_transmit_bytes_total', 'Number of bytes sent by the process over the network.', sent)]),
	];
}

/** For /debug/vars. The command line includes the Node flags that a worker's process.argv lacks. Without /proc, it is only the executable. */
export function describeProcess() {
	const text = (readText('/proc/self/cmdline') || process.execPath).replace(/\0+$/, '');
	// Hiding a password joins the arguments with spaces (cli/process-title.ts), so they are split before and after each flag's name.
	const commandLine = withoutSecrets(text.split(text.startsWith('quorate ') ? / (?=-)|(?<= -[\w-]+) / : '\0'));
	return { commandLine, descriptorLimit: limitOf(readText(LIMITS), 'Max open files'), memory: process.memoryUsage() };
}

function limitOf(limits: string, name: string): number | null {
	const soft = new RegExp(`^${name} +(\\d+|unlimited)`, 'm').exec(limits)?.[1];
	return soft === undefined ? null : soft === 'unlimited' ? UNLIMITED : Number(soft);
}
