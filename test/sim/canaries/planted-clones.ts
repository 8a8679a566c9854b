/** Planted bugs in the detection of clones. planted.ts lists the others and explains how they work. */
import type { PlantedBug } from './bug.ts';

const ADMISSION = { file: 'src/net/peers/admission.ts', focus: 'clones' } as const;

export const PLANTED_CLONES: readonly PlantedBug[] = [
	{
		...ADMISSION,
		name: 'clone-waits',
		about: 'a clone is refused only while its member is connected, so it is adopted at the next partition',
		find: 'this.#clones.add(id);',
		replace: '',
		seedsMax: 100,
	},
	{
		...ADMISSION,
		name: 'restart-taken-for-clone',
		focus: 'quickRestarts',
		about: 'any response to a probe convicts a suspect, even one that the previous process of a restarted member had sent',
		find: 'if (this.#responses > earlierProbes) {',
		replace: 'if (earlierProbes >= 0) {',
		seedsMax: 600,
	},
];
