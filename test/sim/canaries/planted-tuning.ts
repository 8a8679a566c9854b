/** Planted bugs in automatic timeout tuning. planted.ts lists the others and explains how they work. */
import type { PlantedBug } from './bug.ts';

export const PLANTED_TUNING: readonly PlantedBug[] = [
	{
		name: 'tuning-below-the-round-trip',
		about: 'the leader lowers the election timeout regardless of its measurements, so every delayed message causes an election',
		file: 'src/raft/tuning/tuner.ts',
		find: 'required = Math.max(required, forGaps, forVote, isFixed ? this.#configuredTicks : 0);',
		replace: 'required = Math.max(required, isFixed ? this.#configuredTicks : 0);',
		seedsMax: 600,
		focus: 'tuning',
	},
	{
		name: 'tuning-of-a-snapshot-forgotten',
		about: 'a member that has installed a snapshot keeps its old election timeout, while the others use the new one',
		file: 'src/actors/store/store-actor.ts',
		find: 'announce: () => this.#announceAll(),',
		replace:
			'announce: () => {\n\t\t\t\tthis.#commits.applied(this.#reportedPoint, this.#keyspace, this.#commits.newResponses(), true);\n\t\t\t\tthis.#notifier.members();\n\t\t\t},',
		seedsMax: 600,
		focus: 'tuningSnapshots',
	},
];
