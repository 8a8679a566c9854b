/**
 * The only part of a trial that contacts etcd's client port. Besides the login, it calls Status, MemberList, Snapshot and Watch, and reads /metrics,
 * /v2/auth/enable and the top level of /v2/keys. It must never write, and never request a hash or a range, because those pause etcd.
 */

import { isDeletion } from '../../admin/ctl/resumable-watch.ts';
import { parseObject } from '../../base/json.ts';
import { etcdserverpb as pb } from '../../protocol/etcdpb/generated/messages.js';
import { hexFromLong, longFromNumber } from '../../protocol/etcdpb/long-id.ts';
import { type DownloadProgress, saveSnapshot } from '../../services/migration/snapshot.ts';
import { type ListedMember, SourceClient, type SourceOptions } from '../../services/migration/source.ts';
import { explainSourceError } from '../../services/migration/source-problems.ts';
import { mayHaveV2, type Responder, surveySource } from '../../services/migration/survey.ts';
import { type Fragment, fragmentsOf } from '../../services/migration/watch-fragments.ts';
import { type Change, changeOf } from './change.ts';
import type { Problems } from './problems.ts';
import { readSourceMetrics, type SourceMetrics } from './source-metrics.ts';

export interface MemberStatus extends Responder {
	readonly clusterId: string;
	readonly role: 'follower' | 'leader' | 'learner' | 'leaderless';
	readonly revision: number;
	readonly fileBytes: number;
	readonly usedBytes: number;
	/** Includes the alarms. */
	readonly errors: readonly string[];
}

const STATUS_MILLISECONDS = 15_000;
const ALL_KEYS = { key: Uint8Array.of(0), range_end: Uint8Array.of(0) };

export class TrialSource {
	/** The member that is copied, as it was at the start. */
	readonly member: MemberStatus;
	readonly #client: SourceClient;
	readonly #responders: readonly MemberStatus[];
	readonly #silent: readonly string[];
	readonly #closing = new AbortController();

	/** Selects a follower if there is one, because the load of a snapshot matters most on the leader. */
	static async open(options: SourceOptions): Promise<TrialSource> {
		const clients = options.endpoints.map((endpoint) => new SourceClient({ ...options, endpoints: [endpoint] }));
		const results = await Promise.allSettled(clients.map((client) => statusOf(client).finally(() => client.close())));
		const responders = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
		if (responders.length === 0 && results[0]?.status === 'rejected') {
			throw new Error(`cannot use etcd at ${options.endpoints.join(',')}: ${explainSourceError(results[0].reason, options)}`);
		}
		const clusterIds = new Set(responders.map(({ clusterId }) => clusterId));
		if (clusterIds.size > 1) {
			throw new Error(`--source names members of different clusters: ${[...clusterIds].join(', ')}`);
		}
		const member = responders.find(({ role }) => role === 'follower') ?? responders.find(({ role }) => role === 'leader');
		if (member === undefined) {
			throw new Error(`--source=${options.endpoints.join(',')}: must name a voting member that has a leader`);
		}
		return new TrialSource(options, member, responders);
	}

	private constructor(options: SourceOptions, member: MemberStatus, responders: readonly MemberStatus[]) {
		this.member = member;
		this.#client = new SourceClient({ ...options, endpoints: [member.endpoint] });
		this.#responders = responders;
		this.#silent = options.endpoints.filter((url) => !responders.some(({ endpoint }) => endpoint === url));
	}

	status(): Promise<MemberStatus> {
		return this.#explained('read the status of', () => statusOf(this.#client));
	}

	async metrics(): Promise<SourceMetrics> {
		const page = await this.#client.page(this.member.endpoint, '/metrics');
		return readSourceMetrics(page?.status === 200 ? page.text : '', Date.now());
	}

	/** The list is empty if etcd does not return it. */
	members(): Promise<readonly ListedMember[]> {
		return this.#client.members().catch(() => []);
	}

	/** Returns null if that is unknown. The setting remains in etcd's files while the v2 API is turned off. */
	async isV2AuthEnabled(): Promise<boolean | null> {
		const pages = await Promise.all(this.#responders.filter(mayHaveV2).map(({ endpoint }) => this.#client.page(endpoint, '/v2/auth/enable')));
		const states = pages.map((page) => parseObject(page?.text ?? '')?.['enabled']);
		return pages.length === 0 ? false : (states.find((state) => typeof state === 'boolean') ?? null);
	}

	/** Runs the checks of a live migration that need only pages. Unlike a migration, a trial need not be given all members, so a missing one is no blocker. */
	async survey(isAuthEnabled: boolean, members: readonly ListedMember[]): Promise<Problems> {
		const options = { responders: this.#responders, voters: [], discardsV2: false, isAuthEnabled, allowsAuthBypass: false };
		const { obstacles, unchecked, sourceWatchers } = await surveySource(this.#client, options);
		const missing = members.filter(({ id, isLearner }) => !isLearner && !this.#responders.some(({ memberId }) => memberId === id));
		const watching = `for a live migration: clients watch etcd (open streams: ${sourceWatchers}), and must move to quorate before the cutover`;
		return {
			blockers: obstacles.map((obstacle) => `for a live migration: ${obstacle}`),
			warnings: sourceWatchers > 0 ? [watching] : [],
			unchecked: [
				...this.#silent.map((url) => `etcd at ${url}, because it does not respond`),
				...(members.length === 0 ? ["etcd's other members and its peer URLs, because it did not list them"] : []),
				...missing.map(({ id, name }) => `etcd's member ${name || id}, which a live migration must reach, because it responds at no URL in --source`),
				...unchecked,
			],
		};
	}

	saveSnapshot(path: string, progress: DownloadProgress): Promise<void> {
		return this.#explained('save a snapshot of', () => saveSnapshot(this.#client, { path, signal: this.#closing.signal }, progress));
	}

	/** Resolves once etcd has created the watch. The changes end only with an error, or after `close`. */
	watch(): Promise<AsyncIterable<readonly Change[]>> {
		return this.#explained('watch', async () => {
			const call = await this.#client.stream('Watch/Watch', this.#closing.signal, true);
			call.write(pb.WatchRequest.encode({ create_request: ALL_KEYS }).finish());
			const fragments = fragmentsOf(call.messages);
			await nextFragment(fragments);
			return this.#changesOf(fragments);
		});
	}

	close(): void {
		this.#closing.abort();
		this.#client.close();
	}

	async *#changesOf(fragments: AsyncIterator<Fragment>): AsyncGenerator<readonly Change[]> {
		try {
			for (;;) {
				const { events } = await this.#explained('continue to watch', () => nextFragment(fragments));
				yield events.map((event) => changeOf(event.kv ?? {}, isDeletion(event)));
			}
		} catch (error) {
			if (!this.#closing.signal.aborted) {
				throw error;
			}
		}
	}

	async #explained<T>(action: string, work: () => Promise<T>): Promise<T> {
		try {
			return await work();
		} catch (cause) {
			throw new Error(`cannot ${action} etcd at ${this.member.endpoint}: ${explainSourceError(cause, this.#client.options)}`, { cause });
		}
	}
}

async function nextFragment(fragments: AsyncIterator<Fragment>): Promise<Fragment> {
	const next = await fragments.next();
	if (next.done === true) {
		throw new Error('the stream has ended');
	}
	if (next.value.canceled) {
		throw new Error(next.value.cancel_reason || 'etcd has compacted changes that the trial had not received yet');
	}
	return next.value;
}

async function statusOf(client: SourceClient): Promise<MemberStatus> {
	const status = await client.call('Maintenance/Status', pb.StatusRequest.encode({}), pb.StatusResponse, STATUS_MILLISECONDS);
	const { header, version, errors } = status;
	return {
		endpoint: client.endpoint,
		memberId: hexFromLong(header?.member_id ?? longFromNumber(0)),
		clusterId: hexFromLong(header?.cluster_id ?? longFromNumber(0)),
		version,
		role: roleOf(status),
		revision: Number(header?.revision ?? 0),
		fileBytes: Number(status.dbSize),
		usedBytes: Number(status.dbSizeInUse),
		errors,
	};
}

function roleOf({ header, leader, isLearner }: pb.StatusResponse): MemberStatus['role'] {
	if (isLearner) {
		return 'learner';
	}
	if (leader.isZero()) {
		return 'leaderless';
	}
	return leader.equals(header?.member_id ?? 0) ? 'leader' : 'follower';
}
