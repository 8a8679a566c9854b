/** Connects the reconciler of a pod to an API worker. */

import { NO_MEMBER } from '../../base/brand.ts';
import { openChanges } from '../../server/members/wiring.ts';
import type { ApiContext } from '../../server/wiring.ts';
import { MEMBER_IDENTITY } from '../../state/auth/identity.ts';
import { list, removedIds } from '../../state/members/table.ts';
import { KubernetesApi } from './kubernetes-api.ts';
import { Pods } from './pods.ts';
import { Reconciler } from './reconciler.ts';

export function openReconciler(context: ApiContext): Reconciler {
	const { config, self, worker, logger } = context;
	// --max-learners does not apply, because the learner of a pod that cannot be scheduled would block all other pods.
	const changes = openChanges({ ...context, config: { ...config, maxLearners: Number.MAX_SAFE_INTEGER } });
	const pods = new Pods(config);
	const pod = { memberId: self.memberId, clusterId: self.clusterId, address: process.env['POD_IP'] ?? '' };
	return new Reconciler(pods, pod, {
		kubernetes: new KubernetesApi(pods, config.serviceAccountDir, process.env),
		role: () => (worker.leaderView.role === 'leader' ? 'leader' : worker.leaderView.leader === NO_MEMBER ? 'leaderless' : 'follower'),
		membership: () => worker.reader.read((view) => ({ members: list(view), removedIds: removedIds(view) })),
		addLearner: (url) => new Promise((done) => changes.add({ peerUrls: [url], learner: true }, done, MEMBER_IDENTITY)),
		progress: () => new Promise((done) => changes.leader.fetchProgress(done)),
		remove: (id) => new Promise((done) => changes.remove(id, done, MEMBER_IDENTITY)),
		logger,
	});
}
