/** Planted bugs in the treatment of members that have lost their disks. planted.ts lists the others and explains how they work. */
import type { PlantedBug } from './bug.ts';

export const PLANTED_LOSSES: readonly PlantedBug[] = [
	{
		name: 'emptied-member-votes',
		about: 'an empty member votes at once if no peer that remembers it responds at its start, as in etcd',
		file: 'src/actors/raft/abstention.ts',
		find: 'this.#isMarked = marker.isSet();',
		replace: 'this.#isMarked = false; marker.set(false);',
		seedsMax: 100,
		focus: 'lostDisks',
	},
	{
		name: 'emptied-member-forgets-its-name',
		about: 'an empty member votes again once it has caught up, although its peers and the log show that it has run before',
		file: 'src/actors/raft/abstention.ts',
		find: 'this.#identity = identity;',
		replace: 'this.#identity = identity; this.membersChanged = () => {}; this.recognized = () => {};',
		seedsMax: 100,
		focus: 'lostDisks',
	},
];
