/**
 * The peer transport: the peer port and the links to all other members, behind the PeerLinks interface. Each member dials two connections to every
 * other member: control (for heartbeats) and bulk (for log entries). Each connection carries messages in one direction, so no tie-break
 * is needed when two members dial each other at the same time. If only one of two members can dial, it opens the connections of both (reverse/).
 */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { assert, must } from '../../base/assert.ts';
import type { Slot } from '../../base/brand.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { FatalError } from '../../base/exit-codes.ts';
import { hashTimeoutMilliseconds } from '../../base/limits.ts';
import type { Metric } from '../../base/metric.ts';
import type { Random } from '../../base/random.ts';
import type { Executor } from '../../protocol/interfaces/executor.ts';
import type { OutgoingSnapshot, PeerAddress, PeerEvents, PeerLinks } from '../../protocol/interfaces/peer-links.ts';
import type { MemberHash, PeerCall, PeerStats, RttHistory } from '../../protocol/messages.ts';
import { CHANNEL, type Channel } from '../../protocol/messages.ts';
import type { WriteTotals } from '../../protocol/write-history.ts';
import { updateCommandFor } from '../../state/members/moved.ts';
import { removeGradually } from '../../storage/fs/remove-gradually.ts';
import type { Refused } from '../tls/refusal-log.ts';
import type { ProcessId } from './admission.ts';
import { processIdOf, streamHeadersOf } from './handshake.ts';
import type { PeerRequest } from './http-client.ts';
import { PeerInbound } from './inbound.ts';
import { listenPeers, type PeerListenOptions } from './listen.ts';
import { AppendMeter } from './meters.ts';
import { OutgoingPeer } from './outgoing.ts';
import type { Renew } from './renewals.ts';
import { ReverseDialer } from './reverse/dialer.ts';
import { mayReceiveInReverse, maySendInReverse } from './reverse/trust.ts';
import { PeerRoster, type RosterOptions } from './roster.ts';
import { COMPACTION_HASH, callPeer, HASH } from './rpcs.ts';
import { recentRttMetrics } from './rtt-stats.ts';
import { type PeerServerPorts, refuse, SNAPSHOT_PATH, type StreamRequest, servePeers } from './server.ts';
import { SnapshotReceiver } from './snapshots/receiver.ts';
import { OutgoingTransfer } from './snapshots/sender.ts';
import { StrangerVerdict } from './strangers.ts';
import { tcpMetrics } from './tcp-stats.ts';
import { PeerTraffic, type Traffic } from './traffic.ts';
import { WriteHistories } from './write-history.ts';
import { WriteReports } from './write-reports.ts';

export interface PeerNetworkOptions extends PeerListenOptions, RosterOptions {
	/** The directory for incoming snapshots, created if missing. Snapshots left in it by a previous process are deleted. */
	readonly incomingDirectory: string;
	/** The rate limit of each outgoing snapshot. 0, the default, means no limit. */
	readonly snapshotBytesPerSecond?: number;
	readonly random: Random;
	readonly executor: Executor;
	/** Runs on the executor when the member with the ID `witness` reports that this process is a clone (admission.ts). */
	readonly cloned: (witness: string) => void;
	/** Resolves to true once a write to this member's storage, which began after the call, is durable. */
	readonly checkStorage: () => Promise<boolean>;
	/** Renews the certificates of other members. If absent, this member does not offer renewal. */
	readonly renew?: Renew | null;
	/** Returns the key for the credentials of a migration, or null. */
	readonly migrationKey?: (id: string) => string | null;
	/** Defaults to true. */
	readonly servesV2?: boolean;
	/** Whether joining members should forward v2 writes by default. Defaults to false. */
	readonly forwardsV2?: boolean;
	/** The store's quota, which determines the timeout for hashes. */
	readonly quotaBytes?: number;
}

export interface PeerNetwork {
	readonly links: PeerLinks;
	metrics(): readonly Metric[];
	/** The bound URLs, with their actual ports. */
	readonly listenUrls: readonly string[];
	/** Closes all connections, after allowing up to `timing.closeMilliseconds` for queued frames to be sent. */
	close(): Promise<void>;
}

/** A call to stats() triggers an extra RTT probe, but no more often than this. */
const PROBE_INTERVAL_MILLISECONDS_MIN = 500;

/** Throws FatalError if a listen URL or the snapshot directory is unusable. Peers are rejected until the cluster ID is known. */
export async function openPeerNetwork(options: PeerNetworkOptions): Promise<PeerNetwork> {
	const links = new UndiciPeerLinks(options);
	try {
		const receiver = await SnapshotReceiver.open({
			directory: options.incomingDirectory,
			stallMilliseconds: options.timing.snapshotStallMilliseconds,
			// The sender may notice a broken connection a whole stall timeout later than the receiver.
			keepMilliseconds: options.timing.snapshotStallMilliseconds + options.timing.snapshotResumeMilliseconds,
			logger: options.logger,
			arriving: (file) => options.executor.run(() => links.events.snapshotArriving(file)),
			arrived: (arrival) => options.executor.run(() => links.events.snapshotReceived(arrival)),
		});
		const ports: PeerServerPorts = {
			roster: links.roster,
			logger: options.logger,
			versionText: options.versionText,
			renew: options.renew ?? null,
			migrationKey: options.migrationKey,
			servesV2: options.servesV2 ?? true,
			forwardsV2: options.forwardsV2 ?? false,
			streamHeaders: links.streamHeaders,
			conflictOf: (request) => links.conflictOf(request),
			stream: (request, head) => links.accept(request, head),
			snapshot: (from, request, response) =>
				links.admits(from, processIdOf(request.headers))
					? void receiver.receive(from, request, response)
					: refuse(request, response, 409, 'another process is connected as this member'),
			dispatch: (work) => options.executor.run(() => work(links.events)),
		};
		const listener = await listenPeers({ ...options, refused: (refused) => links.noteRefusal(refused) }, servePeers(ports));
		links.serve = (socket) => listener.serve(socket as Socket);
		const close = async (): Promise<void> => {
			receiver.close();
			links.close();
			await listener.close();
		};
		return { links, metrics: () => [...links.metrics(), receiver.metrics()], listenUrls: listener.urls, close };
	} catch (error) {
		links.close();
		throw error;
	}
}

/** etcd's label value for a member whose ID is unknown. */
const UNKNOWN_MEMBER = '0';

/** How long stats() keeps reporting a TLS rejection. Members redial at least once per second, so a persistent problem stays visible. */
const REFUSAL_MILLISECONDS = 15_000;
const REFUSAL_CHARACTERS_MAX = 300;
/** A member that no peer has dialed by this check reports whether its peer URLs have changed. */
const MOVED_AT_CHECK = 3;

interface InboundSource {
	readonly from: Slot;
	readonly processId: ProcessId;
	readonly isReverse: boolean;
}

class UndiciPeerLinks implements PeerLinks {
	readonly roster: PeerRoster;
	/** Sent with both the request and the response of an upgrade. */
	readonly streamHeaders: Readonly<Record<string, string>>;
	/** Passes a reverse connection to the HTTP server, once that exists. */
	serve: (socket: Duplex) => void = (socket) => socket.destroy();
	readonly #options: PeerNetworkOptions;
	readonly #peers = new Map<Slot, OutgoingPeer>();
	readonly #reverseDialers = new Map<Slot, ReverseDialer>();
	/** Keyed by sender and channel. A new connection replaces the old one, which is half-open or soon will be. */
	readonly #inbound = new Map<string, InboundSource & { readonly connection: PeerInbound }>();
	/** Snapshot transfers in progress, by recipient. */
	readonly #snapshots = new Map<Slot, OutgoingTransfer>();
	/** The transfer whose file is still being written. The store writes one file at a time. */
	#prefix: OutgoingTransfer | null = null;
	readonly #checks: NodeJS.Timeout;
	readonly #strangerVerdict: StrangerVerdict;
	/** The last TLS rejection on the peer port. `at` is from performance.now(). */
	#refusal: { readonly text: string; readonly at: number } | null = null;
	/** Frames that have been received but not yet delivered to the subscriber. */
	#arrived: { readonly from: Slot; readonly bodies: readonly Uint8Array[] }[] = [];
	readonly #sent = new AppendMeter();
	#probedAt = Number.NEGATIVE_INFINITY;
	readonly #received = new AppendMeter();
	readonly #traffic: PeerTraffic;
	readonly #writes: WriteHistories;
	readonly #writeReports: WriteReports;
	#events: PeerEvents | null = null;
	#exitTimer: NodeJS.Timeout | null = null;
	#isAwaitingConfirmation = false;
	/** True once a peer has connected to this process. Until then, this member cannot be waiting for a response from another member. */
	#wasConnected = false;
	#checkCount = 0;
	#isClosed = false;

	constructor(options: PeerNetworkOptions) {
		this.#options = options;
		this.streamHeaders = streamHeadersOf(options.advertiseUrls, options.timing.checkMilliseconds);
		this.#traffic = new PeerTraffic(options.selfId);
		// With this origin, the steps of all members begin together if their clocks agree.
		const now = (): number => performance.timeOrigin + performance.now();
		this.#writes = new WriteHistories(options.selfId, { now, sendToPeers: (totals) => this.#writeReports.send(this.#peers.values(), totals) });
		this.roster = new PeerRoster(
			options,
			(guest) => this.#addOrUpdatePeer(guest),
			(slot) => this.#peers.get(slot)?.listedProcess ?? null,
		);
		this.#writeReports = new WriteReports(this.roster, options.tls);
		this.#strangerVerdict = new StrangerVerdict(options.restoredState, options.timing);
		this.#checks = setInterval(() => this.#check(), options.timing.checkMilliseconds);
	}

	get events(): PeerEvents {
		return must(this.#events, 'a subscriber for peer events');
	}

	subscribe(events: PeerEvents): void {
		assert(this.#events === null, 'subscribed twice');
		this.#events = events;
	}

	setMembers(clusterId: string, members: readonly PeerAddress[], removed: readonly string[]): void {
		this.roster.replace(clusterId, members, removed);
		if (this.roster.isSelfRemoved) {
			this.#awaitRemovalConfirmation();
		}
		const others = new Map(this.roster.others.map((member) => [member.slot, member]));
		for (const [slot, peer] of this.#peers) {
			if (others.get(slot)?.id !== peer.address.id) {
				this.#removePeer(slot, peer);
			}
		}
		for (const member of others.values()) {
			this.#addOrUpdatePeer(member);
		}
	}

	send(to: Slot, channel: Channel, replaceable: boolean, bytes: Uint8Array): void {
		const peer = this.#peers.get(to);
		if (peer !== undefined && channel === CHANNEL.bulk) {
			this.#sent.note(bytes.length, performance.now());
		}
		if (peer !== undefined) {
			this.#traffic.of(peer.address.id).sentBytes += bytes.length;
			peer.send(channel, replaceable, bytes);
		}
	}

	sendReport(to: Slot, bytes: Uint8Array): void {
		this.#peers.get(to)?.sendReport(bytes);
	}

	flush(): void {
		for (const peer of this.#peers.values()) {
			peer.flush();
		}
	}

	sendSnapshotPrefix(file: OutgoingSnapshot, bytesMax: number): void {
		this.cancelSnapshotPrefix();
		const member = this.#peers.get(file.to)?.address;
		if (member !== undefined && !this.#isClosed && !this.#snapshots.has(file.to)) {
			this.#prefix = this.#newTransfer(file, member);
			this.#prefix.sendPrefix(bytesMax);
		}
	}

	cancelSnapshotPrefix(): void {
		this.#prefix?.abort();
		this.#prefix = null;
	}

	sendSnapshot(file: OutgoingSnapshot, done: (ok: boolean) => void): void {
		const member = this.#peers.get(file.to)?.address;
		const finish = (ok: boolean): void => {
			removeGradually(file.path)
				.catch(() => {})
				.finally(() => this.#options.executor.run(() => done(ok)));
		};
		if (member === undefined || this.#isClosed || this.#snapshots.has(file.to)) {
			finish(false);
			return;
		}
		if (this.#prefix?.file.path !== file.path || this.#prefix.file.leaderTerm !== file.leaderTerm) {
			this.cancelSnapshotPrefix();
		}
		const transfer = this.#prefix ?? this.#newTransfer(file, member);
		this.#prefix = null;
		this.#snapshots.set(file.to, transfer);
		transfer.complete();
		transfer.result.then((ok) => {
			this.#snapshots.delete(file.to);
			finish(ok);
		});
	}

	fetchHashes(revision: number, done: (hashes: readonly MemberHash[]) => void, isCompaction = false): void {
		const { tls, executor, quotaBytes = 0 } = this.#options;
		const pending = [...this.#peers.values()].map(async ({ address, route }) => {
			const target = { urls: address.urls, headers: this.roster.headersTo(address), tls, ...route };
			const hash = await callPeer(isCompaction ? COMPACTION_HASH : HASH, revision, target, hashTimeoutMilliseconds(quotaBytes));
			return hash === null ? [] : [{ id: address.id, ...hash }];
		});
		void Promise.all(pending).then((hashes) => executor.run(() => this.#isClosed || done(hashes.flat())));
	}

	callInReverse(call: PeerCall, done: (body: string | null) => void): void {
		const peer = [...this.#peers.values()].find(({ address }) => address.id === call.to);
		void Promise.resolve(peer?.callInReverse(call) ?? null).then((body) => this.#options.executor.run(() => this.#isClosed || done(body)));
	}

	/** Records a TLS rejection. The reason is sanitized, because it may quote an untrusted certificate and is printed in terminals. */
	noteRefusal({ remote, reason }: Refused): void {
		const text = `${remote}: ${reason}`.slice(0, REFUSAL_CHARACTERS_MAX).replace(/[^ -~]/g, '?');
		this.#refusal = { text, at: performance.now() };
	}

	stats(): PeerStats {
		const now = performance.now();
		const peers = [...this.#peers.values()];
		const members = peers.map((peer) => peer.figures());
		if (now - this.#probedAt > PROBE_INTERVAL_MILLISECONDS_MIN) {
			this.#probedAt = now;
			for (const peer of peers) {
				peer.probe();
			}
		}
		const refusal = this.#refusal !== null && now - this.#refusal.at < REFUSAL_MILLISECONDS ? { lastRefusal: this.#refusal.text } : {};
		return { sent: this.#sent.figures(now), received: this.#received.figures(now), members, ...refusal };
	}

	rttHistory(): readonly RttHistory[] {
		return this.#writes.withRtts([...this.#peers.values()].map((peer) => peer.rttHistory()));
	}

	noteWrites(member: Slot | null, totals: WriteTotals): void {
		const peer = member === null ? undefined : this.#peers.get(member);
		if (member === null) {
			this.#writes.noteOwn(totals);
		} else if (peer !== undefined) {
			this.#writes.note(peer.address.id, totals);
		}
	}

	metrics(): readonly Metric[] {
		const active = [...this.#peers.values()].filter(({ isUp }) => isUp);
		const figures = [...this.#peers.values()].map((peer) => peer.figures());
		return [...this.#traffic.metrics(active.map(({ address }) => address.id)), recentRttMetrics(figures), ...tcpMetrics(figures)];
	}

	discardSnapshot(path: string): void {
		removeGradually(path).catch((error: Error) =>
			this.#options.logger.log('warn', 'could not delete a snapshot file', { path, error: error.message }),
		);
	}

	conflictOf(request: StreamRequest): string | null {
		const peer = this.#peers.get(request.from);
		const isEncrypted = 'encrypted' in request.socket;
		if (request.isReverse && (peer === undefined || !maySendInReverse(peer.address.urls, isEncrypted, this.#options.tls?.settings ?? null))) {
			return 'a reverse connection requires a verified client certificate';
		}
		return peer?.conflictOf(request) ?? null;
	}

	/** Takes over a verified incoming connection from a member. */
	accept(request: StreamRequest, head: Uint8Array): void {
		if (request.isReverse) {
			must(this.#peers.get(request.from), 'the peer of a reverse connection').adoptReverse(request);
		} else {
			this.#receive({ ...request, processId: must(processIdOf(request.headers), 'the process ID of an admitted stream') }, request.use, head);
		}
	}

	#receive({ from, processId, isReverse, socket }: InboundSource & { readonly socket: Duplex }, channel: Channel, head: Uint8Array): void {
		const key = `${from}/${channel}`;
		this.#wasConnected = true;
		this.#inbound.get(key)?.connection.destroy();
		const connection: PeerInbound = new PeerInbound(socket, head, {
			frames: (bodies) => this.#onFrames(from, channel, bodies),
			checkStorage: this.#options.checkStorage,
			closed: (fault) => {
				if (this.#inbound.get(key)?.connection === connection) {
					this.#inbound.delete(key);
				}
				if (fault !== null) {
					this.#trafficFrom(from).receivedFailures += 1;
					this.#options.logger.log('warn', 'closed a faulty connection from a peer', { from, channel, fault });
				}
			},
		});
		this.#inbound.set(key, { from, processId, isReverse, connection });
		if (this.#isClosed) {
			connection.destroy();
		} else {
			this.#peers.get(from)?.redialNow();
		}
	}

	close(): void {
		this.#isClosed = true;
		clearInterval(this.#checks);
		this.#writeReports.close();
		clearTimeout(this.#exitTimer ?? undefined);
		this.cancelSnapshotPrefix();
		for (const transfer of this.#snapshots.values()) {
			transfer.abort();
		}
		for (const [slot, peer] of this.#peers) {
			this.#removePeer(slot, peer);
		}
		for (const { connection } of this.#inbound.values()) {
			connection.destroy();
		}
	}

	#trafficFrom(from: Slot): Traffic {
		return this.#traffic.of(this.#peers.get(from)?.address.id ?? UNKNOWN_MEMBER);
	}

	#onFrames(from: Slot, channel: Channel, bodies: readonly Uint8Array[]): void {
		const traffic = this.#trafficFrom(from);
		for (const { length } of bodies) {
			traffic.receivedBytes += length;
		}
		if (channel === CHANNEL.bulk) {
			const now = performance.now();
			for (const { length } of bodies) {
				this.#received.note(length, now);
			}
		}
		this.#deliver(from, bodies);
	}

	/** Delivers frames in order of arrival. All frames that arrive before the executor runs the delivery are passed on in one batch. */
	#deliver(from: Slot, bodies: readonly Uint8Array[]): void {
		this.#arrived.push({ from, bodies });
		if (this.#arrived.length > 1) {
			return;
		}
		this.#options.executor.run(() => {
			const arrived = this.#arrived;
			this.#arrived = [];
			for (const { from: sender, bodies: frames } of arrived) {
				for (const bytes of frames) {
					this.events.received(sender, bytes);
				}
			}
		});
	}

	#addOrUpdatePeer(member: PeerAddress): void {
		const known = this.#peers.get(member.slot);
		if (known === undefined) {
			this.#peers.set(member.slot, this.#openPeer(member));
			this.#reverseDialers.set(member.slot, this.#openReverseDialer(member.slot));
		} else {
			known.address = member;
		}
	}

	/**
	 * Called when the local store shows that this member was removed. The member exits only after a peer confirms the removal by rejecting a dial with
	 * HTTP 410. Until then, the other members may still count this member as a voter and need its messages to learn that the removal is committed.
	 */
	#awaitRemovalConfirmation(): void {
		if (this.#isAwaitingConfirmation) {
			return;
		}
		this.#isAwaitingConfirmation = true;
		if (this.#exitTimer !== null) {
			// Another member has already confirmed the removal.
			clearTimeout(this.#exitTimer);
			this.#exitAfter(this.#options.timing.exitDelayMilliseconds);
		} else {
			const message = 'this member has been removed from the cluster; it will exit once another member confirms the removal';
			this.#options.logger.log('warn', message, { 'local-member-id': this.#options.selfId });
		}
	}

	/** Delays the exit, so that the client that requested the removal can get its response and the last frames can reach the peers. */
	#onRemovalConfirmed(): void {
		if (this.#exitTimer === null && !this.#isClosed) {
			this.#options.logger.log('warn', 'this member has been removed from the cluster; it will exit', { 'local-member-id': this.#options.selfId });
			const { exitDelayMilliseconds, lastCommitMilliseconds } = this.#options.timing;
			const mayApplyRemoval = this.#wasConnected && !this.roster.isSelfRemoved;
			this.#exitAfter(mayApplyRemoval ? lastCommitMilliseconds : exitDelayMilliseconds);
		}
	}

	#exitAfter(milliseconds: number): void {
		this.#exitTimer = setTimeout(() => this.#options.executor.run(() => this.events.removed()), milliseconds);
	}

	#openPeer(member: PeerAddress): OutgoingPeer {
		const { timing, random, logger, executor } = this.#options;
		return new OutgoingPeer(member, {
			timing,
			random,
			logger,
			processId: must(processIdOf(this.streamHeaders), 'the ID of this process'),
			request: (address, path, attempt) => this.#request(address, path, attempt),
			connected: () => this.#onConnected(member.slot),
			traffic: this.#traffic.of(member.id),
			removed: () => this.#onRemovalConfirmed(),
			cloned: () => executor.run(() => this.#options.cloned(member.id)),
			notify: (report) => executor.run(() => this.#isClosed || report(this.events)),
		});
	}

	/** While the control link was down, any process could connect as this peer. */
	#onConnected(slot: Slot): void {
		for (const { from, processId, connection } of this.#inbound.values()) {
			if (from === slot && !this.admits(slot, processId)) {
				connection.destroy();
			}
		}
		this.#reverseDialers.get(slot)?.dialMissing();
	}

	admits(slot: Slot, processId: ProcessId | null): boolean {
		return this.#peers.get(slot)?.admits(processId) === true;
	}

	#openReverseDialer(from: Slot): ReverseDialer {
		const { listenUrls, tls } = this.#options;
		return new ReverseDialer({
			request: (path) => {
				const peer = this.#peers.get(from);
				const url = peer?.connection?.url ?? null;
				if (peer === undefined || url === null) {
					return null;
				}
				return mayReceiveInReverse(listenUrls, url, tls?.settings ?? null) ? { ...this.#request(peer.address, path, 0), url } : null;
			},
			inbound: (channel) => {
				const inbound = this.#inbound.get(`${from}/${channel}`);
				return inbound === undefined ? null : inbound.isReverse ? 'reverse' : 'direct';
			},
			admits: (processId) => this.admits(from, processId),
			receive: (channel, socket, processId) => this.#receive({ from, processId, socket, isReverse: true }, channel, EMPTY_BYTES),
			serve: (socket) => this.serve(socket),
		});
	}

	#request(member: PeerAddress, path: string, attempt: number): PeerRequest {
		const url = must(member.urls[attempt % member.urls.length], `a peer URL of member ${member.id}`);
		const { tls, timing } = this.#options;
		const headers = { ...this.roster.headersTo(member), ...this.streamHeaders };
		return { url, path, headers, expected: this.roster.headersFrom(member), tls, timeoutMilliseconds: timing.dialMilliseconds };
	}

	#newTransfer(file: OutgoingSnapshot, member: PeerAddress): OutgoingTransfer {
		const { timing, logger, snapshotBytesPerSecond: bytesPerSecond = 0 } = this.#options;
		// The member's URLs can be updated during the transfer.
		const request = (urlNumber: number): PeerRequest => {
			const peer = this.#peers.get(file.to);
			return { ...this.#request(peer?.address ?? member, SNAPSHOT_PATH, urlNumber), ...peer?.route };
		};
		const transfer = new OutgoingTransfer(file, member.id, { request, timing, bytesPerSecond, logger });
		void this.#traffic.of(member.id).snapshot(transfer.result);
		return transfer;
	}

	#removePeer(slot: Slot, peer: OutgoingPeer): void {
		peer.close();
		this.#peers.delete(slot);
		this.#writes.forget(peer.address.id);
		this.#reverseDialers.get(slot)?.close();
		this.#reverseDialers.delete(slot);
		this.#snapshots.get(slot)?.abort();
		if (this.#prefix?.file.to === slot) {
			this.cancelSnapshotPrefix();
		}
		for (const { from, connection } of this.#inbound.values()) {
			if (from === slot) {
				connection.destroy();
			}
		}
	}

	#check(): void {
		for (const [slot, peer] of this.#peers) {
			peer.check();
			this.#inbound.get(`${slot}/${CHANNEL.bulk}`)?.connection.maybeReportProgress();
		}
		for (const { connection } of this.#inbound.values()) {
			connection.check(this.#options.timing.silentChecksMax);
		}
		for (const dialer of this.#reverseDialers.values()) {
			dialer.check();
		}
		if (this.#peers.size > 0 && ++this.#checkCount === MOVED_AT_CHECK) {
			this.#maybeLogMove();
		}
		this.#maybeExitAsStranger();
	}

	#maybeExitAsStranger(): void {
		const voters = this.roster.members.filter(({ isLearner }) => isLearner !== true);
		// A voter that has connected shares this member's state, whatever runs at its listed URL.
		const refusals = voters.map(({ slot }) => (this.#inbound.has(`${slot}/${CHANNEL.control}`) ? null : (this.#peers.get(slot)?.otherState ?? null)));
		const reason = this.#strangerVerdict.check(refusals);
		if (reason !== null) {
			this.#options.executor.run(() => {
				throw new FatalError('data_dir_foreign', reason);
			});
		}
	}

	/** If a peer has dialed this member, the member list is right, and only the flag is outdated. */
	#maybeLogMove(): void {
		const { selfId, advertiseUrls, logger } = this.#options;
		const self = this.roster.members.find(({ id }) => id === selfId);
		const remedy = self === undefined ? null : updateCommandFor(self, advertiseUrls.join(','));
		if (remedy !== null && [...this.#inbound.values()].every(({ isReverse }) => isReverse)) {
			const message = 'no peer has dialed this member, and the member list has other peer URLs than it advertises; if it has moved, update the list';
			logger.log('warn', message, { 'listed-peer-urls': self?.urls ?? [], remedy });
		}
	}
}
