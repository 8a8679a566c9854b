/** Types that describe planted bugs. The bugs are listed in planted.ts and the planted-*.ts files. */
import type { FocusName } from './focus.ts';

export interface Patch {
	readonly name: string;
	readonly file: string;
	readonly find: string;
	readonly replace: string;
}

export interface PlantedBug extends Bug, Patch {}

/** A bug that is injected by one of the simulator's ports (ports.ts) rather than by patching the product. */
export interface PortBug extends Bug {
	readonly port: 'checkpoint';
}

export interface Bug {
	readonly name: string;
	/** Describes the bug, and cites a real occurrence if there is one. */
	readonly about: string;
	/** The bug must be caught by one of the seeds from 1 to this number. */
	readonly seedsMax: number;
	/** The plan overrides that make this bug likely to show up, or null for none. */
	readonly focus: FocusName | null;
}
