/**
 * Hosts in network namespaces, between which real packets are delayed, lost and throttled, so that the kernel's TCP reacts as on a real network.
 * This process reaches each host at the same address over a separate, perfect link. Requires Linux, root, `ip` and gcc.
 */
import assert from 'node:assert/strict';
import { type ChildProcessByStdio, execFileSync, spawn, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { trackChild } from '../cleanup.ts';
import { buildCProgram } from '../processes/c-program.ts';
import type { Link } from './link-delay.ts';

/** An omitted property means no delay, no loss or no limit. */
export interface Shape extends Partial<Link> {
	/** The bandwidth of each direction of each link in Mbit/s, including the IP and TCP headers. */
	readonly megabits?: number;
}

/** Selects directions of links by the indexes of their hosts. `host` selects both directions of all its links, and `{}` selects everything. */
export type Selection = Readonly<Partial<Record<'from' | 'to' | 'host', number>>>;

/** What the hosts have sent, including headers, retransmissions and dropped packets. */
export type Traffic = Readonly<Record<'bytes' | 'packets' | 'dropped', number>>;

export interface Host {
	readonly address: string;
	/** The command and arguments that run a program on the host. The program keeps the process ID. */
	readonly enter: readonly [string, string];
}

type Direction = Readonly<Record<'from' | 'to', number>>;

const SUBNETS = 512;
const reserved: string[] = [];

process.once('exit', () => {
	for (const subnet of reserved) {
		spawnSync('ip', ['route', 'delete', 'unreachable', `${subnet}.0/24`]);
	}
});

export class PacketNetwork {
	readonly hosts: Host[] = [];
	readonly #router: ChildProcessByStdio<Writable, Readable, null>;
	readonly #lines: AsyncIterator<string>;

	static async open(count: number, seed = 1): Promise<PacketNetwork> {
		const subnet = reserveSubnet();
		const network = new PacketNetwork([count, seed].map(String));
		try {
			for (let i = 1; i <= count; i++) {
				const host: Host = { address: `${subnet}.${i}`, enter: ['nsenter', `--net=${await network.#readLine()}`] };
				connect(host, subnet);
				network.hosts.push(host);
			}
		} catch (error) {
			network.close();
			throw error;
		}
		return network;
	}

	private constructor(args: readonly string[]) {
		this.#router = spawn(buildCProgram(join(import.meta.dirname, 'packet-router.c')), args, { stdio: ['pipe', 'pipe', 'inherit'] });
		trackChild(this.#router);
		this.#lines = createInterface({ input: this.#router.stdout })[Symbol.asyncIterator]();
	}

	host(index: number): Host {
		const host = this.hosts[index];
		assert.ok(host !== undefined, `the network has no host ${index}`);
		return host;
	}

	/** Replaces the whole shape of the selected directions. Each direction gets half of the RTT. */
	async shape({ roundTrip = 0, jitter = 0, loss = 0, isCut = false, megabits = 0 }: Shape, selection: Selection = {}): Promise<void> {
		for (const { from, to } of await this.#read(selection)) {
			this.#router.stdin.write(`${from} ${to} ${roundTrip / 2} ${jitter} ${isCut ? 1 : loss} ${megabits}\n`);
		}
		// The response shows that the router has applied the lines before it.
		await this.#read(selection);
	}

	async traffic(selection: Selection = {}): Promise<Traffic> {
		const directions = await this.#read(selection);
		const sum = (counter: keyof Traffic): number => directions.reduce((total, each) => total + each[counter], 0);
		return { bytes: sum('bytes'), packets: sum('packets'), dropped: sum('dropped') };
	}

	/** The kernel removes each namespace and its devices once its last process has exited. */
	close(): void {
		this.#router.stdin.end();
	}

	async #read(selection: Selection): Promise<readonly (Direction & Traffic)[]> {
		this.#router.stdin.write('\n');
		const all: readonly (Direction & Traffic)[] = JSON.parse(await this.#readLine());
		const selected = all.filter((direction) => isSelected(direction, selection));
		assert.ok(selected.length > 0, `no link matches ${JSON.stringify(selection)}`);
		return selected;
	}

	async #readLine(): Promise<string> {
		const line = await this.#lines.next();
		assert.ok(line.done !== true, 'the packet router exited; its reason is printed above');
		return line.value;
	}
}

function isSelected(direction: Direction, { from = direction.from, to = direction.to, host = from }: Selection): boolean {
	return from === direction.from && to === direction.to && (host === from || host === to);
}

/**
 * Takes a part of the range that RFC 2544 reserves for benchmarks, until this process exits. The route keeps other processes from taking the same
 * part, and keeps packets for a removed host from leaving the machine.
 */
function reserveSubnet(): string {
	for (let attempt = 0; attempt < SUBNETS; attempt++) {
		const index = (process.pid + reserved.length + attempt) % SUBNETS;
		const subnet = `198.${18 + (index >> 8)}.${index & 255}`;
		// A namespace and its routes can outlive its process for as long as one of its connections is closing.
		if (execFileSync('ip', ['route', 'show', 'root', `${subnet}.0/24`]).length === 0) {
			const { status, stderr } = spawnSync('ip', ['route', 'add', 'unreachable', `${subnet}.0/24`], { encoding: 'utf8' });
			if (status === 0) {
				reserved.push(subnet);
				return subnet;
			}
			assert.ok(stderr.includes('File exists'), `network namespaces need root on Linux: ${stderr}`);
		}
	}
	throw new Error('every subnet of 198.18.0.0/15 has a route already');
}

function connect({ address, enter: [command, namespace] }: Host, subnet: string): void {
	const [device, outside] = [`q${address}`, `${subnet}.254`];
	const inner = [
		`link add clients type veth peer name ${device} netns ${process.pid}`,
		`address add ${address} peer ${outside} dev clients`,
		`address add ${address}/24 dev peers`,
		'link set lo up',
		'link set clients up',
		'link set peers txqueuelen 10000 up',
	];
	execFileSync(command, [namespace, 'ip', '-batch', '-'], { input: inner.join('\n') });
	execFileSync('ip', ['-batch', '-'], { input: `address add ${outside} peer ${address} dev ${device}\nlink set ${device} up` });
}
