/** Connects membership changes to an API worker. */

import { PROGRESS, TRANSFER } from '../../net/peers/rpcs.ts';
import { sha1 } from '../../storage/fs/sha1.ts';
import type { ApiContext } from '../wiring.ts';
import { repeat } from '../wiring.ts';
import { MemberChanges } from './member-changes.ts';
import { SelfPromotion } from './self-promotion.ts';

export function openChanges({ config, worker, peers }: ApiContext): MemberChanges {
	return new MemberChanges(config, {
		worker,
		sha1,
		unixSeconds: () => Math.floor(Date.now() / 1_000),
		fetchPeerProgress: (member, done) => void peers.call(member, PROGRESS, {}).then(done),
		requestTransfer: (member) => void peers.call(member, TRANSFER, {}),
		later: (milliseconds, work) => void setTimeout(work, milliseconds).unref(),
	});
}

export function maybePromoteSelf(context: ApiContext, changes: MemberChanges): void {
	const { config, self, worker } = context;
	if (config.statefulset !== '' || (config.join !== '' && config.joinAs === 'voter')) {
		const promotion = new SelfPromotion(self.memberId, worker, changes);
		const timer = repeat(context, () => promotion.poll() && clearInterval(timer));
	}
}
