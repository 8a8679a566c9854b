/**
 * Simulates open dashboards without browsers. Real browsers run on other machines, so a single idle-priority process (idle-process.ts) reads the
 * streams, and writes nothing to the disk that the members fsync to.
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { eventually } from '../eventually.ts';
import { moveToIdleClass, startScript } from '../processes/idle-process.ts';

const PROGRAM = fileURLToPath(new URL('./page-reader.ts', import.meta.url));

class PageReaders {
	readonly #child: ChildProcess;

	/** Opens one stream per URL. */
	constructor(urls: readonly string[]) {
		this.#child = startScript(PROGRAM, urls);
	}

	lowerPriority(): void {
		moveToIdleClass(this.#child);
	}

	/** Returns the bytes that each stream has received so far. */
	async bytes(): Promise<readonly number[]> {
		const reply = once(this.#child, 'message') as Promise<[readonly number[]]>;
		this.#child.send('bytes');
		return (await reply)[0];
	}

	end(): void {
		this.#child.kill('SIGKILL');
	}
}

/**
 * Runs `work` while `count` dashboards are open, spread over the members, and checks that each of them receives events. A test that measures nothing
 * passes `isIdle: false`, because other tests run beside it and would starve an idle-priority reader.
 */
export async function withPages<T>(count: number, clientUrls: readonly string[], work: () => Promise<T>, { isIdle = true } = {}): Promise<T> {
	const pages = new PageReaders(Array.from({ length: count }, (_, i) => `${clientUrls[i % clientUrls.length]}/dashboard/events`));
	try {
		await eventually(async () => (await pages.bytes()).every((bytes) => bytes > 0), { what: 'every dashboard to receive its first event' });
		const before = await pages.bytes();
		if (isIdle) {
			pages.lowerPriority();
		}
		const result = await work();
		await eventually(async () => (await pages.bytes()).every((bytes, i) => bytes > (before[i] ?? 0)), {
			what: 'every dashboard to receive more events',
		});
		return result;
	} finally {
		pages.end();
	}
}
