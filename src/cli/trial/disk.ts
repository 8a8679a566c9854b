/** Keeps a trial from filling its disk, and finds out whether an etcd on this machine uses that disk. */
import { existsSync, readdirSync, readFileSync, readlinkSync, realpathSync, statfsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { orNull } from '../../base/reason.ts';
import { sizeText } from '../../base/text/quantities.ts';
import { freeBytesOf } from '../../storage/fs/full-disk.ts';

/** A trial leaves this much for other programs, including the next WAL segment of an etcd. */
const RESERVED_BYTES = 250e6;
/** For the copy's WAL, and the changes that arrive during the import. */
const WORKING_BYTES = 250e6;
/** Unlike etcd, quorate keeps its index on disk, so small or incompressible values can take more space. */
const STORE_FACTOR = 2;
const CHECK_MILLISECONDS = 100;
const TMPFS = 0x01021994;
/** k3s embeds etcd. */
const ETCD_PROGRAM = /^(etcd|k3s(-server)?)$/;
const ETCD_FILE = /(\/member\/snap\/db|\.wal)$/;

export function requireSpace(directory: string, { downloadBytes, usedBytes }: Readonly<Record<'downloadBytes' | 'usedBytes', number>>): void {
	const needed = downloadBytes + STORE_FACTOR * usedBytes + WORKING_BYTES + RESERVED_BYTES;
	const free = freeBytesOf(statfsSync(directory));
	if (free < needed) {
		throw new Error(`--dir=${directory}: has ${sizeText(free)} free, but the trial needs ${sizeText(needed)}`);
	}
}

/** Rejects as soon as the disk is nearly full. */
export async function guardSpace(directory: string): Promise<never> {
	while (freeBytesOf(statfsSync(directory)) >= RESERVED_BYTES) {
		await pause(CHECK_MILLISECONDS);
	}
	throw new Error(`--dir=${directory}: the trial has stopped, because less than ${sizeText(RESERVED_BYTES)} were free`);
}

export function diskWarnings(directory: string): readonly string[] {
	if (statfsSync(directory).type === TMPFS) {
		return [`${directory} is a tmpfs, so the copy takes memory, and the write latency is not that of a disk: choose another --dir`];
	}
	const disks = disksOf(directory);
	const advice = 'which the trial can slow down: prefer another machine or --dir';
	const processes = list('/proc')
		.filter((pid) => ETCD_PROGRAM.test(orNull(() => readFileSync(`/proc/${pid}/comm`, 'utf8').trim()) ?? ''))
		.map((pid) => ({ pid, isSharing: usesAny(pid, disks) }));
	const sharing = processes.find(({ isSharing }) => isSharing === true);
	if (sharing !== undefined) {
		return [`${directory} is on the disk of a running etcd (pid ${sharing.pid}), ${advice}`];
	}
	const hidden = processes.find(({ isSharing }) => isSharing === null);
	return hidden === undefined ? [] : [`${directory} may be on the disk of another user's etcd (pid ${hidden.pid}), ${advice}`];
}

/** Returns null if this user may not inspect the process. Its descriptors lead to its files even if it runs in a container. */
function usesAny(pid: string, disks: readonly string[]): boolean | null {
	const links = list(`/proc/${pid}/fd`).map((descriptor) => `/proc/${pid}/fd/${descriptor}`);
	const targets = links.map((link) => orNull(() => readlinkSync(link)));
	if (targets.every((target) => target === null)) {
		return null;
	}
	const used = links.filter((_, i) => ETCD_FILE.test(targets[i] ?? '')).flatMap((link) => orNull(() => disksOf(link)) ?? []);
	return used.some((disk) => disks.includes(disk));
}

/** Identifies the whole disks under a file, or only its file system if that has no block device. */
function disksOf(path: string): readonly string[] {
	const { dev } = statSync(path);
	const major = (dev >>> 8) & 0xfff;
	const minor = (dev & 0xff) | ((dev >>> 12) & 0xfff00);
	return orNull(() => disksUnder(`/sys/dev/block/${major}:${minor}`)) ?? [String(dev)];
}

/** Follows partitions, and stacked devices such as LVM volumes, through sysfs. */
function disksUnder(link: string): readonly string[] {
	const device = realpathSync(link);
	if (existsSync(join(device, 'partition'))) {
		return disksUnder(dirname(device));
	}
	const lower = list(join(device, 'slaves'));
	return lower.length === 0 ? [device] : lower.flatMap((name) => disksUnder(join(device, 'slaves', name)));
}

function list(directory: string): readonly string[] {
	return orNull(() => readdirSync(directory)) ?? [];
}
