/** A machine's ext4 volume, which can fill up or lose power. It needs no cleanup, because it ends with the drill's mount namespace. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../support/eventually.ts';

/** EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH stops all I/O, and writes back neither the page cache nor the file system's log. */
const SHUT_DOWN = 'open(my $disk, "<", $ARGV[0]) or die $!; my $flags = pack("L", 2); ioctl($disk, 0x8004587d, $flags) or die $!';

export class Disk {
	readonly path: string;
	readonly #image: string;

	constructor(path: string, megabytes: number) {
		this.path = path;
		this.#image = `${path}.image`;
		mkdirSync(path);
		execFileSync('truncate', ['-s', `${megabytes}M`, this.#image]);
		execFileSync('mkfs.ext4', ['-q', '-F', '-m', '0', '-b', '4096', this.#image]);
		this.#mount();
	}

	fillUpTo(freeBytes: number): void {
		this.removeBallast();
		const { bavail, bsize } = statfsSync(this.path);
		// The member may take space meanwhile. fallocate then fails, but keeps what it got.
		execFileSync('sh', ['-c', 'fallocate -l "$0" "$1" 2> /dev/null; sync "$1"', String(Math.max(1, bavail * bsize - freeBytes)), this.#ballast]);
	}

	removeBallast(): void {
		rmSync(this.#ballast, { force: true });
		// Otherwise a power cut would fill the disk again.
		execFileSync('sync', [this.path]);
	}

	/** Discards everything that was not fsynced. The machine's processes must have been killed. */
	async losePower(): Promise<void> {
		execFileSync('perl', ['-e', SHUT_DOWN, this.path]);
		await eventually(() => execFileSync('umount', [this.path], { stdio: 'pipe' }), { what: `${this.path} to be unmounted` });
		// While a dying namespace still holds the old device, mount would reuse its file system.
		await eventually(() => execFileSync('losetup', ['-j', this.#image]).length === 0, { what: 'the loop device to be released' });
		this.#mount();
	}

	get #ballast(): string {
		return join(this.path, 'ballast');
	}

	#mount(): void {
		execFileSync('mount', ['-o', 'loop', this.#image, this.path]);
	}
}
