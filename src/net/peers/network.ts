/** Opens the peer transport: the peer port (server.ts), the receiver of snapshots, and the links to all other members (links.ts). */
import type { Socket } from 'node:net';
import type { Metric } from '../../base/metric.ts';
import type { PeerLinks } from '../../protocol/interfaces/peer-links.ts';
import { processIdOf } from './handshake.ts';
import { type PeerLinksOptions, UndiciPeerLinks } from './links.ts';
import { listenPeers, type PeerListenOptions } from './listen.ts';
import type { Renew } from './renewals.ts';
import { type PeerServerPorts, refuse, servePeers } from './server.ts';
import { SnapshotReceiver } from './snapshots/receiver.ts';

export interface PeerNetworkOptions extends PeerListenOptions, PeerLinksOptions {
	/** The directory for incoming snapshots, created if missing. Snapshots left in it by a previous process are deleted. */
	readonly incomingDirectory: string;
	/** Renews the certificates of other members. If absent, this member does not offer renewal. */
	readonly renew?: Renew | null;
	/** Returns the key for the credentials of a migration, or null. */
	readonly migrationKey?: (id: string) => string | null;
	/** Defaults to true. */
	readonly servesV2?: boolean;
	/** Whether joining members should forward v2 writes by default. Defaults to false. */
	readonly forwardsV2?: boolean;
}

export interface PeerNetwork {
	readonly links: PeerLinks;
	metrics(): readonly Metric[];
	/** The bound URLs, with their actual ports. */
	readonly listenUrls: readonly string[];
	/** Closes all connections, after allowing up to `timing.closeMilliseconds` for queued frames to be sent. */
	close(): Promise<void>;
}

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
