/**
 * What the store says of itself to the others: how far it is, to the lanes and the watch actors, and who belongs to the cluster. It decides
 * nothing but what need not be said again.
 */
import type { Index } from '../../base/brand.ts';
import { clusterId, list, removedIds } from '../../members/table.ts';
import { tunedElection } from '../../members/tuning-record.ts';
import type { ReadPoint } from '../../mvcc/range.ts';
import type { StoreEnvironment } from '../../ports/store-environment.ts';
import { listTenants } from '../../tenants/tenant-tree.ts';
import type { UrgentOutbox } from '../actor.ts';
import { LaneAnswers } from './lane-answers.ts';

export interface StoreWordsOptions {
	/** This member's id as hex. */
	readonly selfId: string;
	readonly lanes: number;
	readonly watchLanes: number;
}

export interface StoreWordsPorts {
	readonly outbox: UrgentOutbox<'store'>;
	readonly environment: StoreEnvironment;
}

export class StoreWords {
	readonly #options: StoreWordsOptions;
	readonly #ports: StoreWordsPorts;
	/** Lanes were told of some. */
	#hasTenants = false;
	/** What the watch actors know. */
	#told = { generation: -1, revision: 0, compactRevision: -1 };

	constructor(options: StoreWordsOptions, ports: StoreWordsPorts) {
		this.#options = options;
		this.#ports = ports;
	}

	noAnswers(): LaneAnswers {
		return new LaneAnswers(this.#options.lanes);
	}

	/** Inside the transaction that makes it true: to whoever does no more with an answer than send it on. */
	answerPlain(answers: LaneAnswers, upTo: Index): void {
		for (let lane = 0; lane < this.#options.lanes; lane++) {
			const answered = answers.takePlain(lane, upTo);
			if (answered !== null) {
				this.#ports.outbox.postNow('api', answered, lane);
			}
		}
	}

	/** To the watch actors before the lanes, so that none is behind what they can read for longer than it takes. */
	settled(answers: LaneAnswers, upTo: Index, keyspace: ReadPoint): void {
		const { environment, outbox } = this.#ports;
		this.#changed(keyspace);
		for (let lane = 0; lane < this.#options.lanes; lane++) {
			outbox.post('api', answers.toSettled(lane, upTo, environment.generation), lane);
		}
	}

	/** Nothing if the cluster has never given itself times. */
	tuned(): void {
		const electionMilliseconds = this.#ports.environment.engine.read(tunedElection);
		if (electionMilliseconds !== null) {
			this.#ports.outbox.post('raft', { kind: 'tuned', electionMilliseconds });
		}
	}

	/** Of a store that has just been opened: nothing if there are none. A lane that knew some hears of it all the same. */
	tenants(): void {
		if (this.#hasTenants || this.#ports.environment.engine.read(listTenants).length > 0) {
			this.#hasTenants = true;
			for (let lane = 0; lane < this.#options.lanes; lane++) {
				this.#ports.outbox.post('api', { kind: 'tenants_changed' }, lane);
			}
		}
	}

	/** Nothing before the founding members are known. */
	members(): void {
		const { environment, outbox } = this.#ports;
		const { cluster, members, removed } = environment.engine.read((view) => {
			return { cluster: clusterId(view), members: list(view), removed: removedIds(view) };
		});
		if (cluster !== null) {
			outbox.post('peer', {
				kind: 'members_changed',
				clusterId: cluster,
				members: members.map(({ slot, id, name, peerUrls, clientUrls, learner }) => ({
					slot,
					id,
					urls: peerUrls,
					name,
					clientUrls,
					isLearner: learner,
				})),
				removed,
			});
			const learner = members.some((each) => each.id === this.#options.selfId && each.learner);
			for (let lane = 0; lane < this.#options.lanes; lane++) {
				outbox.post('api', { kind: 'standing_changed', learner }, lane);
			}
		}
	}

	#changed({ revision, compactRevision }: ReadPoint): void {
		const { generation } = this.#ports.environment;
		const told = this.#told;
		if (told.generation !== generation || told.revision !== revision || told.compactRevision !== compactRevision) {
			this.#told = { generation, revision, compactRevision };
			for (let lane = 0; lane < this.#options.watchLanes; lane++) {
				this.#ports.outbox.post('watch', { kind: 'changed', generation, revision, compactRevision }, lane);
			}
		}
	}
}
