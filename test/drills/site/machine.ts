/** One machine of a drill. Machine N is the manual's mN: it has the address 10.0.0.N, and its own /var/lib, /mnt/wal and /dev/shm. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, mkdirSync } from 'node:fs';
import { addPodNetwork, type PodNetwork } from '../../proofs/network/pod-network.ts';
import { eventually } from '../../support/eventually.ts';
import type { Release } from '../../support/members/releases.ts';
import { Disk } from './disk.ts';
import { COMPILE_CACHE, installationOf, SANDBOX, SERVICE_UID } from './sandbox.ts';

export interface Running {
	readonly pid: number;
	/** The standard output and the standard error so far. */
	output: string;
	/** The exit code, or the signal. */
	readonly ended: Promise<number | string>;
	/** Signals the whole process group, as a terminal does. */
	signal(name: NodeJS.Signals): void;
}

export interface SpawnOptions {
	readonly user?: 'root' | 'quorate';
	readonly env?: Readonly<Record<string, string>>;
	readonly release?: Release;
}

const WAL_MEGABYTES = 512;
const ENTER = `mount --bind "$0/data" /var/lib
mount --rbind "$0/mnt" /mnt
mount --bind ${SANDBOX}/backups /mnt/backups
mount --bind "$0/shm" /dev/shm
cd "$0/home"
exec "$@"`;

export class Machine {
	readonly host: string;
	readonly network: PodNetwork;
	readonly dataDisk: Disk;
	readonly walDisk: Disk;
	/** The working directory of commands and of the service. It survives a power cut. */
	readonly home: string;
	readonly #root: string;

	constructor(number: number, diskMegabytes: number) {
		this.host = `m${number}`;
		this.network = addPodNetwork(`10.0.0.${number}`);
		this.#root = `${SANDBOX}/${this.host}`;
		this.home = `${this.#root}/home`;
		for (const folder of ['home', 'mnt/backups']) {
			mkdirSync(`${this.#root}/${folder}`, { recursive: true });
		}
		this.#clearSharedMemory();
		this.dataDisk = new Disk(`${this.#root}/data`, diskMegabytes);
		this.walDisk = new Disk(`${this.#root}/mnt/wal`, WAL_MEGABYTES);
		chownSync(this.walDisk.path, SERVICE_UID, SERVICE_UID);
		execFileSync('sync', ['-f', this.walDisk.path]);
	}

	/** Translates a path below /var/lib to one that is valid on every machine, which stands for scp. */
	remotePath(path: string): string {
		return path.replace('/var/lib', this.dataDisk.path);
	}

	spawn(script: string, { user = 'root', env = {}, release = 'current' }: SpawnOptions = {}): Running {
		const asUser = user === 'root' ? [] : ['setpriv', `--reuid=${user}`, `--regid=${user}`, '--clear-groups'];
		const command = ['sh', '-e', '-c', ENTER, this.#root, ...asUser, 'bash', '-e', '-c', script];
		const PATH = `${installationOf(release)}/bin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin`;
		const child = spawn('ip', ['netns', 'exec', this.network.namespace, ...command], {
			env: { PATH, NODE_COMPILE_CACHE: `${COMPILE_CACHE}/${user}`, ...env },
			stdio: ['ignore', 'pipe', 'pipe'],
			detached: true,
		});
		const running = {
			pid: child.pid,
			output: '',
			ended: once(child, 'close').then(([code, signal]) => code ?? signal),
			signal: (name: NodeJS.Signals) => signalIfRunning(-child.pid, name),
		};
		for (const stream of [child.stdout, child.stderr]) {
			stream.setEncoding('utf8').on('data', (text) => {
				running.output += text;
			});
		}
		return running;
	}

	/** Ends all processes, and discards what they had not fsynced. The disks are usable again on return. */
	async losePower(): Promise<void> {
		const killAll = (): boolean => {
			const pids = spawnSync('ip', ['netns', 'pids', this.network.namespace], { encoding: 'utf8' }).stdout.match(/\d+/g) ?? [];
			for (const pid of pids) {
				signalIfRunning(Number(pid), 'SIGKILL');
			}
			return pids.length === 0;
		};
		await eventually(killAll, { what: `the processes of ${this.host} to end` });
		await Promise.all([this.dataDisk.losePower(), this.walDisk.losePower()]);
		this.#clearSharedMemory();
	}

	#clearSharedMemory(): void {
		execFileSync('sh', ['-c', 'rm -rf "$0" && mkdir -m 1777 "$0"', `${this.#root}/shm`]);
	}
}

export function signalIfRunning(pid: number, signal: NodeJS.Signals): void {
	try {
		process.kill(pid, signal);
	} catch (error) {
		if (error.code !== 'ESRCH') {
			throw error;
		}
	}
}
