/**
 * Cluster discovery for a member without --initial-cluster: finds the other founding members through a v2 or v3 discovery service, or DNS SRV
 * records. Only the first boot makes requests; later boots read the result from the data directory.
 */

import { setTimeout as pause } from 'node:timers/promises';
import { unreachable } from '../../base/assert.ts';
import type { Config } from '../../config/config.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { memberId } from '../../state/members/member-id.ts';
import { readFounders, writeFounders } from '../../storage/data-dir/founders-file.ts';
import { sha1 } from '../../storage/fs/sha1.ts';
import { findMembers } from './find-members.ts';
import { lookUpMembers } from './srv-lookup.ts';
import { V2Registry } from './v2-registry.ts';
import { V3Registry } from './v3-registry.ts';

export interface DiscoverOptions {
	readonly config: Config;
	/** The data directory, locked by this process. */
	readonly directory: string;
	/** True if the data directory does not contain a member identity yet. */
	readonly isNew: boolean;
	readonly logger: Logger;
}

type DiscoveryMethod = Exclude<Config['discovery'], { readonly kind: 'none' }>;

/** Returns `config` with initialCluster filled in. Removes the discovery settings, which are no longer needed and may contain a password. */
export async function discover({ config, directory, isNew, logger }: DiscoverOptions): Promise<Config> {
	const { discovery } = config;
	if (discovery.kind === 'none') {
		return config;
	}
	const founders = readFounders(directory);
	const source = sourceOf(discovery);
	// As in etcd, the discovery token becomes the cluster token, so different tokens produce different cluster IDs.
	const token = discovery.kind === 'srv' ? config.initialClusterToken : source;
	const base: Config = { ...config, discovery: { kind: 'none' }, initialClusterToken: token };
	if (founders !== null && founders.members !== null && founders.place === source) {
		return { ...base, initialCluster: founders.members };
	}
	if (!isNew) {
		return base;
	}
	if (discovery.kind === 'srv') {
		const members = await lookUpMembers(discovery, config, logger);
		writeFounders(directory, { place: source, memberId: '', members });
		logger.log('info', 'discovery is complete', { discovery: source, members: members.map(({ name, urls }) => `${name}=${urls.join()}`) });
		return { ...base, initialCluster: members };
	}
	const urls = config.initialAdvertisePeerUrls;
	const id = memberId(urls, token, sha1).toString(16);
	const registry = discovery.kind === 'v2' ? new V2Registry(discovery, pause) : new V3Registry(discovery);
	logger.log('info', 'searching for the other members', { discovery: source, 'local-member-id': id });
	const members = await findMembers({
		registry,
		own: { id, value: urls.map((url) => `${config.name}=${url}`).join(',') },
		isRegistered: founders !== null && founders.place === source && founders.memberId === id,
		willRegister: () => writeFounders(directory, { place: source, memberId: id, members: null }),
		logger,
		pause,
	});
	writeFounders(directory, { place: source, memberId: id, members });
	return { ...base, initialCluster: members };
}

/** Identifies the discovery source. A stored result is reused only if the source has not changed. */
function sourceOf(discovery: DiscoveryMethod): string {
	switch (discovery.kind) {
		case 'v2':
			return discovery.url;
		case 'v3':
			return discovery.token;
		case 'srv':
			return `${discovery.domain} ${discovery.suffix}`.trim();
		default:
			return unreachable(discovery);
	}
}
