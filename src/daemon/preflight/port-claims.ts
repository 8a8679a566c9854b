/** Lists the addresses that a member with this configuration listens on, grouped by option. */
import type { Config } from '../../config/config.ts';
import { clientClaimsOf, type PortClaim } from '../../net/bind-url.ts';

export function claimsOf(config: Config): readonly PortClaim[] {
	return [...clientClaimsOf(config), { option: '--listen-peer-urls', urls: config.listenPeerUrls }];
}
