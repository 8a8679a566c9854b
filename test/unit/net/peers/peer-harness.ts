/** Peer networks on loopback for tests: ephemeral ports, recorders that can be waited on, and relays. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer as createHttpServer, type Server as HttpServer } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Index, Slot } from '../../../../src/base/brand.ts';
import { SeededRandom } from '../../../../src/base/random.ts';
import { openPeerNetwork, type PeerNetwork, type PeerNetworkOptions } from '../../../../src/net/peers/network.ts';
import { type PeerTiming, peerTiming } from '../../../../src/net/peers/timing.ts';
import type { LeaseRequest } from '../../../../src/protocol/interfaces/leader-leases.ts';
import type { Logger } from '../../../../src/protocol/interfaces/logger.ts';
import type { IncomingSnapshot, PeerAddress } from '../../../../src/protocol/interfaces/peer-links.ts';
import { Relay } from '../../../support/network/relay.ts';

export const CLUSTER_ID = 'c1a57e4';
/** A peer URL that always refuses connections, because it names a regular file. */
export const UNREACHABLE_URL = `unix://${import.meta.filename}`;

/** Records values in order, and lets a test wait for a condition on them. */
export class Recorder<T> {
	readonly values: T[] = [];
	#waiters: { readonly isEnough: (values: readonly T[]) => boolean; readonly resolve: () => void }[] = [];

	add(value: T): void {
		this.values.push(value);
		const waiters = this.#waiters;
		this.#waiters = [];
		for (const waiter of waiters) {
			if (waiter.isEnough(this.values)) {
				waiter.resolve();
			} else {
				this.#waiters.push(waiter);
			}
		}
	}

	/** Has no timeout of its own. The test's time limit applies. */
	until(isEnough: (values: readonly T[]) => boolean): Promise<void> {
		return isEnough(this.values) ? Promise.resolve() : new Promise((resolve) => this.#waiters.push({ isEnough, resolve }));
	}

	untilCount(count: number): Promise<void> {
		return this.until((values) => values.length >= count);
	}
}

export interface Received {
	readonly from: Slot;
	readonly bytes: Uint8Array;
}

export interface TestMember {
	readonly slot: Slot;
	readonly id: string;
	readonly directory: string;
	readonly network: PeerNetwork;
	readonly url: string;
	/** The headers with which a test can act as this member's process. */
	readonly handshake: Readonly<Record<string, string>>;
	readonly received: Recorder<Received>;
	readonly ups: Recorder<Slot>;
	readonly downs: Recorder<Slot>;
	readonly unreachables: Recorder<Slot>;
	/** The members to which an RTT was measured. */
	readonly measured: Recorder<Slot>;
	readonly transfers: Recorder<Slot>;
	readonly leaseRequests: LeaseRequest[];
	readonly snapshots: Recorder<IncomingSnapshot>;
	/** The messages of the log lines. */
	readonly lines: Recorder<string>;
	/** One entry per notification that this member has been removed. */
	readonly removals: Recorder<string>;
	/** The members that have reported this process as a clone. */
	readonly cloneReports: Recorder<string>;
}

export class TestCluster {
	readonly members: TestMember[] = [];
	readonly #directories: string[] = [];
	readonly #proxies: Relay[] = [];
	readonly #fakePeers: HttpServer[] = [];
	readonly #fakePeerSockets: Socket[] = [];

	async open(slot: number, timing: Partial<PeerTiming> = {}, more: Partial<PeerNetworkOptions> = {}): Promise<TestMember> {
		const directory = await mkdtemp(join(tmpdir(), 'quorate-peer-'));
		this.#directories.push(directory);
		const lines = new Recorder<string>();
		const logger: Logger = { log: (_level, message) => lines.add(message), isEnabled: () => true };
		const removals = new Recorder<string>();
		const cloneReports = new Recorder<string>();
		const network = await openPeerNetwork({
			listenUrls: ['http://127.0.0.1:0'],
			selfId: `abc${slot}`,
			selfSlot: slot as Slot,
			advertiseUrls: [UNREACHABLE_URL],
			clusterId: null,
			incomingDirectory: join(directory, 'incoming'),
			versionText: '3.7.1',
			timing: { ...peerTiming(10), silentChecksMax: 50, exitDelayMilliseconds: 10, ...timing },
			tls: null,
			random: new SeededRandom(slot),
			executor: { run: (work) => void setImmediate(work) },
			cloned: (witness) => cloneReports.add(witness),
			checkStorage: async () => true,
			logger,
			...more,
		});
		const url = network.listenUrls[0];
		assert.ok(url !== undefined);
		const member: TestMember = {
			slot: slot as Slot,
			id: `abc${slot}`,
			directory,
			network,
			url,
			handshake: network.links.streamHeaders,
			received: new Recorder(),
			ups: new Recorder(),
			downs: new Recorder(),
			unreachables: new Recorder(),
			measured: new Recorder(),
			transfers: new Recorder(),
			leaseRequests: [],
			snapshots: new Recorder(),
			lines,
			removals,
			cloneReports,
		};
		network.links.subscribe({
			received: (from, bytes) => member.received.add({ from, bytes }),
			linkUp: (other) => member.ups.add(other),
			linkDown: (slotDown) => member.downs.add(slotDown),
			unreachable: (other) => member.unreachables.add(other),
			rttMeasured: (other) => member.measured.add(other),
			snapshotArriving: () => {},
			snapshotReceived: (arrival) => member.snapshots.add(arrival),
			onDiskRequest: (done) => done({ roomBytes: -1, usableBytes: null, isSlow: false }),
			onReservation: (_from, { bytes }) => 2 * bytes,
			onApiQuery: (topic, _about, done) => done(topic === 'versions' ? '{"version":7,"stored":null}' : '{}'),
			onRttHistoryRequest: (done) => done(network.links.rttHistory()),
			onTransferRequest: (from) => member.transfers.add(from),
			onHashRequest: (revision, done, isCompaction) =>
				done({ code: 0, applied: slot, revision, compactRevision: isCompaction ? 1 : -1, hash: slot * 100 }),
			onProgressRequest: (done) => done([{ slot: slot as Slot, match: 5 as Index, isActive: true }]),
			onLeaseRequest: (request, done) => {
				member.leaseRequests.push(request);
				const { ids } = request;
				done({ code: 0, remaining: ids.map(() => 3), granted: ids.map(() => 9) });
			},
			removed: () => removals.add(member.id),
		});
		this.members.push(member);
		return member;
	}

	async openProxy(target: string): Promise<Relay> {
		const proxy = await Relay.open(target, { passesReverse: true });
		this.#proxies.push(proxy);
		return proxy;
	}

	/** Starts a fake peer that responds to every upgrade with the given text, and passes the socket to `upgraded`. */
	async openFakePeer(response: string, upgraded: (socket: Socket) => void): Promise<string> {
		const server = createHttpServer();
		this.#fakePeers.push(server);
		server.on('connection', (socket) => {
			this.#fakePeerSockets.push(socket);
			socket.on('error', () => {});
		});
		server.on('upgrade', (_request, socket: Socket) => {
			socket.write(response);
			upgraded(socket);
		});
		await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
		return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
	}

	async close(): Promise<void> {
		await Promise.all(this.members.map((member) => member.network.close()));
		for (const proxy of this.#proxies) {
			proxy.close();
		}
		for (const server of this.#fakePeers) {
			server.close();
		}
		for (const socket of this.#fakePeerSockets) {
			socket.destroy();
		}
		await Promise.all(this.#directories.map((directory) => rm(directory, { recursive: true })));
	}
}

export function addressOf(member: TestMember, url = member.url): PeerAddress {
	return { slot: member.slot, id: member.id, urls: [url], name: '' };
}

/** Sets the full member list on every member. */
export function introduce(...members: readonly TestMember[]): void {
	for (const member of members) {
		member.network.links.setMembers(
			CLUSTER_ID,
			members.map((other) => addressOf(other)),
			[],
		);
	}
}

export function text(bytes: Uint8Array): string {
	return Buffer.from(bytes).toString('latin1');
}
