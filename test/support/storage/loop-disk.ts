/**
 * A dedicated ext4 file system on a loop device, which a test can fill or freeze. Requires root. It is thawed and unmounted however the test ends.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '../processes/run.ts';

/** Cleanup script. It waits for EOF on stdin, which also arrives if this process is killed. */
const GUARD = 'read -r line; if mountpoint -q "$1/mount"; then fsfreeze -u "$1/mount"; umount -l "$1/mount" && rm -r "$1"; fi';

export class LoopDisk {
	readonly path: string;
	readonly #home = mkdtempSync(join(tmpdir(), 'quorate-loop-'));
	readonly #releaseGuard: () => void;

	constructor(size = '1G') {
		const image = join(this.#home, 'image');
		this.path = join(this.#home, 'mount');
		mkdirSync(this.path);
		execFileSync('truncate', ['-s', size, image]);
		execFileSync('mkfs.ext4', ['-q', '-F', '-m', '0', image]);
		const guard = spawn('sh', ['-c', GUARD, 'guard', this.#home], { detached: true, stdio: ['pipe', 'ignore', 'ignore'] });
		guard.unref();
		this.#releaseGuard = () => guard.stdin.end();
		try {
			execFileSync('mount', ['-o', 'loop', image, this.path]);
		} catch (error) {
			this.#releaseGuard();
			throw error;
		}
	}

	/** Allocates a ballast file that leaves only `freeBytes` free. */
	fillUpTo(freeBytes: number): void {
		const { bavail, bsize } = statfsSync(this.path);
		execFileSync('fallocate', ['-l', String(bavail * bsize - freeBytes), join(this.path, 'ballast')]);
	}

	removeBallast(): void {
		rmSync(join(this.path, 'ballast'), { force: true });
	}

	async freeze(): Promise<void> {
		const { code, stderr } = await run('fsfreeze', ['-f', this.path]);
		if (code !== 0) {
			throw new Error(`fsfreeze: ${stderr}`);
		}
	}

	/** Does nothing if the file system is not frozen. */
	thaw(): void {
		spawnSync('fsfreeze', ['-u', this.path]);
	}

	close(): void {
		this.thaw();
		this.#releaseGuard();
	}
}
