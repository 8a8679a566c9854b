/** A cgroup (v1 or v2) with a memory limit, like that of a container. Requires root. */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

interface Layout {
	readonly folder: string;
	readonly limit: string;
	readonly current: string;
	readonly ended: { readonly file: string; readonly pattern: RegExp };
}

const KILLS = /^oom_kill (\d+)$/m;
const LAYOUTS: readonly Layout[] = [
	{
		folder: '/sys/fs/cgroup/memory',
		limit: 'memory.limit_in_bytes',
		current: 'memory.max_usage_in_bytes',
		ended: { file: 'memory.oom_control', pattern: KILLS },
	},
	{ folder: '/sys/fs/cgroup', limit: 'memory.max', current: 'memory.peak', ended: { file: 'memory.events', pattern: KILLS } },
];

export class MemoryGroup {
	readonly #path: string;
	readonly #layout: Layout;

	private constructor(path: string, layout: Layout) {
		this.#path = path;
		this.#layout = layout;
	}

	/** Returns null if this process cannot create a cgroup. */
	static make(name: string, limitBytes: number): MemoryGroup | null {
		for (const layout of LAYOUTS) {
			const path = join(layout.folder, `${name}-${process.pid}`);
			try {
				mkdirSync(path);
				if (existsSync(join(path, layout.limit))) {
					writeFileSync(join(path, layout.limit), String(limitBytes));
					return new MemoryGroup(path, layout);
				}
				rmdirSync(path);
			} catch {
				// Try the other cgroup version.
			}
		}
		return null;
	}

	/** Wraps a command so that it moves into the cgroup before it starts. */
	wrap(command: string, args: readonly string[]): { readonly command: string; readonly args: readonly string[] } {
		return { command: '/bin/sh', args: ['-c', 'echo $$ > "$0" && exec "$@"', join(this.#path, 'cgroup.procs'), command, ...args] };
	}

	setLimit(limitBytes: number): void {
		writeFileSync(join(this.#path, this.#layout.limit), String(limitBytes));
	}

	/** The peak usage, including reclaimable page cache. */
	get peakBytes(): number {
		return Number(readFileSync(join(this.#path, this.#layout.current), 'utf8'));
	}

	/** The anonymous memory of all processes. */
	get anonymousBytes(): number {
		return Number(/^(?:rss|anon) (\d+)$/m.exec(readFileSync(join(this.#path, 'memory.stat'), 'utf8'))?.[1] ?? Number.NaN);
	}

	/** The number of processes that the OOM killer has killed. */
	get killed(): number {
		const { file, pattern } = this.#layout.ended;
		return Number(pattern.exec(readFileSync(join(this.#path, file), 'utf8'))?.[1] ?? Number.NaN);
	}

	/** The cgroup must have no processes left. */
	remove(): void {
		rmdirSync(this.#path);
	}
}
