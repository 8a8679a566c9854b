/**
 * Open dashboards, without browsers: those are on other machines, so what reads for them here is one idle process (idle-process.ts), and nothing is written
 * to the disk that the members flush to.
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { eventually } from './eventually.ts';
import { startIdle } from './idle-process.ts';

const PROGRAM = fileURLToPath(new URL('./page-reader.ts', import.meta.url));

class PageReaders {
	readonly #child: ChildProcess;

	/** One stream an address. */
	constructor(urls: readonly string[]) {
		this.#child = startIdle(PROGRAM, urls);
	}

	/** Bytes that each has taken so far. */
	async bytes(): Promise<readonly number[]> {
		const heard = once(this.#child, 'message') as Promise<[readonly number[]]>;
		this.#child.send('bytes');
		return (await heard)[0];
	}

	end(): void {
		this.#child.kill('SIGKILL');
	}
}

/** The work is done while so many pages are open, spread over the members, and each of them hears something. */
export async function withPages<T>(count: number, clientUrls: readonly string[], work: () => Promise<T>): Promise<T> {
	const pages = new PageReaders(Array.from({ length: count }, (_, i) => `${clientUrls[i % clientUrls.length]}/dashboard/events`));
	try {
		await eventually(async () => (await pages.bytes()).every((bytes) => bytes > 0), { what: 'every page to show something' });
		const before = await pages.bytes();
		const result = await work();
		await eventually(async () => (await pages.bytes()).every((bytes, i) => bytes > (before[i] ?? 0)), { what: 'every page to hear more' });
		return result;
	} finally {
		pages.end();
	}
}
