/**
 * A volume with the limits of a cloud disk: ext4 on a loop device whose file is in memory, and a cgroup (v1 or v2) that throttles that device.
 * As on most cloud disks, a flush is free, and a request counts as one operation up to 256 KiB. Requires Linux and root.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { must } from '../../src/base/assert.ts';
import { buildCProgram } from '../../test/support/processes/c-program.ts';

export interface VolumeOptions {
	/** The memory limit of the member on the volume. */
	readonly memoryBytes?: number | null;
	/** Allows `delay`. It needs FUSE and gcc. */
	readonly hasLatency?: boolean;
}

export interface DiskLimit {
	readonly iops: number;
	readonly bytesPerSecond: number;
}

/** Since the volume was created. They include the file system's journal and the kernel's own write-back. */
export interface DeviceCounts {
	readonly reads: number;
	readonly writes: number;
	readonly writtenBytes: number;
}

const CGROUPS = '/sys/fs/cgroup';
const IS_V1 = existsSync(join(CGROUPS, 'blkio'));
const VOLUME_BYTES = 8 * 2 ** 30;
const SECTOR_BYTES = 512;
const QUEUE_SETTINGS = { write_cache: 'write through', max_sectors_kb: '256' };
const BUSY_ATTEMPTS_MAX = 50;

export class Volume {
	readonly directory = mkdtempSync(join(tmpdir(), 'quorate-volume-'));
	/** The cgroups that a member on this volume must join. The first one throttles the device. */
	readonly cgroups: readonly string[];
	readonly #device: string;
	readonly #latencyFile: string | null;
	/** The steps that undo the setup, in the order of the setup. */
	readonly #undo: (() => void)[] = [() => rmdirSync(this.directory)];

	constructor({ memoryBytes = null, hasLatency = false }: VolumeOptions) {
		process.once('exit', this.remove);
		const name = basename(this.directory);
		const image = join('/dev/shm', name);
		writeFileSync(image, '');
		this.#undo.push(() => rmSync(image));
		truncateSync(image, VOLUME_BYTES);
		this.#latencyFile = hasLatency ? this.#mountDelayed(image) : null;
		// Without direct I/O, a loop device would wait for one request at a time.
		const mode = hasLatency ? ['--direct-io=on'] : [];
		this.#device = execFileSync('losetup', ['--find', '--show', ...mode, image], { encoding: 'utf8' }).trim();
		this.#undo.push(() => execFileSync('losetup', ['--detach', this.#device]));
		execFileSync('mkfs.ext4', ['-q', '-N', '4096', '-E', 'lazy_itable_init=0,lazy_journal_init=0', this.#device]);
		for (const [setting, value] of Object.entries(QUEUE_SETTINGS)) {
			const file = this.#attribute(`queue/${setting}`);
			const before = readFileSync(file);
			writeFileSync(file, value);
			this.#undo.push(() => writeFileSync(file, before));
		}
		execFileSync('mount', [this.#device, this.directory]);
		this.#undo.push(() => whenUnused('umount', this.directory));
		const [io, memory] = IS_V1 ? [join(CGROUPS, 'blkio', name), join(CGROUPS, 'memory', name)] : [join(CGROUPS, name), join(CGROUPS, name)];
		this.cgroups = [...new Set([io, memory])];
		for (const cgroup of this.cgroups) {
			mkdirSync(cgroup);
			this.#undo.push(() => whenUnused('rmdir', cgroup));
		}
		if (!IS_V1 && !existsSync(join(io, 'io.max'))) {
			throw new Error(`the io controller is not enabled: echo '+io +memory' > ${CGROUPS}/cgroup.subtree_control`);
		}
		if (memoryBytes !== null) {
			writeFileSync(join(memory, IS_V1 ? 'memory.limit_in_bytes' : 'memory.max'), String(memoryBytes));
		}
	}

	throttle(direction: 'read' | 'write', { iops, bytesPerSecond }: DiskLimit): void {
		const [cgroup = ''] = this.cgroups;
		const device = readFileSync(this.#attribute('dev'), 'utf8').trim();
		if (IS_V1) {
			writeFileSync(join(cgroup, `blkio.throttle.${direction}_iops_device`), `${device} ${iops}`);
			writeFileSync(join(cgroup, `blkio.throttle.${direction}_bps_device`), `${device} ${bytesPerSecond}`);
		} else {
			writeFileSync(join(cgroup, 'io.max'), `${device} ${direction[0]}iops=${iops} ${direction[0]}bps=${bytesPerSecond}`);
		}
	}

	/** Delays each read and write of the device. Unlike LD_PRELOAD, this also affects a Go program. */
	delay(milliseconds: number): void {
		writeFileSync(must(this.#latencyFile, 'a volume with latency'), Uint32Array.of(1_000 * milliseconds), { flag: 'r+' });
	}

	counts(): DeviceCounts {
		const fields = readFileSync(this.#attribute('stat'), 'utf8').trim().split(/\s+/).map(Number);
		const [reads = 0, , , , writes = 0, , writtenSectors = 0] = fields;
		return { reads, writes, writtenBytes: writtenSectors * SECTOR_BYTES };
	}

	/** Empties this volume's page cache, as a reboot does. Its member must be stopped. */
	remount(): void {
		whenUnused('umount', this.directory);
		execFileSync('mount', [this.#device, this.directory]);
	}

	readonly remove = (): void => {
		process.off('exit', this.remove);
		for (const undo of this.#undo.splice(0).reverse()) {
			undo();
		}
	};

	/** Returns the file that controls the delay. */
	#mountDelayed(image: string): string {
		const control = `${image}.latency`;
		writeFileSync(control, Uint32Array.of(0));
		this.#undo.push(() => rmSync(control));
		execFileSync(buildCProgram(join(import.meta.dirname, 'delayed-file.c')), [image, control]);
		// A mount namespace that was created in the meantime keeps the loop device, and thus this file, open until the directory is removed.
		this.#undo.push(() => execFileSync('umount', ['--lazy', image]));
		return control;
	}

	#attribute(name: string): string {
		return join('/sys/block', basename(this.#device), name);
	}
}

/** A killed member takes a moment to release its mount and its cgroups. */
function whenUnused(command: string, path: string): void {
	for (let attempt = 1; attempt < BUSY_ATTEMPTS_MAX; attempt++) {
		if (spawnSync(command, [path]).status === 0) {
			return;
		}
		spawnSync('sleep', ['0.2']);
	}
	execFileSync(command, [path]);
}
