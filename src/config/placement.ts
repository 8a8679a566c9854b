/**
 * Which actors share a thread. Pure: the number of cores and the memory come in.
 *
 * The text is own, single, main, auto, or groups of roles: raft+log+peer,store,watch+api. A group that is api or watch alone becomes one thread
 * for each lane; a group of several roles holds all their lanes.
 */
export type PlacedRole = 'raft' | 'log' | 'store' | 'peer' | 'watch' | 'api';

export interface PlacedActor {
	readonly role: PlacedRole;
	readonly lane: number;
}
export type PlacementGroups = readonly (readonly PlacedActor[])[];
export type Placement = { readonly ok: true; readonly groups: PlacementGroups } | { readonly ok: false; readonly rule: string };

/** All on the process's first thread, which has work of its own elsewhere. */
export const MAIN_PLACEMENT = 'main';

const ROLES: readonly PlacedRole[] = ['raft', 'log', 'store', 'peer', 'watch', 'api'];
const OWN = 'raft,log,store,peer,watch,api';
const SINGLE = 'raft+log+store+peer+watch+api';
/** On fewer, each hop wakes a sleeping processor, and a put makes five. */
const OWN_CORES_MIN = 4;
/** Each thread has a heap with the program in it. Under load they leave no room for the store's pages in half of this. */
const OWN_BYTES_MIN = 2 ** 30;

/** The other half of the cores is for the other actors, the collector and the kernel. */
const CORES_AN_API_WORKER = 2;
/** For a worker's heap, caches and outstanding requests, with room left for the other actors and the store's pages. */
const BYTES_AN_API_WORKER = 512 * 2 ** 20;
/** Beyond this the store's thread is the limit, and more workers only cost memory. */
const API_WORKERS_MAX = 8;

/** How many lanes the roles have that may have several. */
export interface LaneCounts {
	readonly api: number;
	readonly watch: number;
}

/** What the process may use. */
export interface Machine {
	readonly cores: number;
	readonly memoryBytes: number;
}

export function makePlacement(options: { readonly placement: string; readonly lanes: LaneCounts; readonly machine: Machine }): Placement {
	const parsed = parseGroups(resolve(options.placement, options.machine));
	if (!parsed.ok) {
		return parsed;
	}
	const groups = parsed.groups.flatMap((roles): PlacedActor[][] => {
		const actors = roles.flatMap((role) => lanesOf(role, options.lanes));
		return roles.length === 1 ? actors.map((actor) => [actor]) : [actors];
	});
	return { ok: true, groups };
}

/** The default number of API workers: one, unless the placement gives each a thread of its own. */
export function defaultApiLanes(placement: string, machine: Machine): number {
	const parsed = parseGroups(resolve(placement, machine));
	const hasThreads = parsed.ok && parsed.groups.some((roles) => roles.length === 1 && roles[0] === 'api');
	const affordable = Math.min(API_WORKERS_MAX, machine.cores / CORES_AN_API_WORKER, machine.memoryBytes / BYTES_AN_API_WORKER);
	return hasThreads ? Math.max(1, Math.floor(affordable)) : 1;
}

function lanesOf(role: PlacedRole, { api, watch }: LaneCounts): PlacedActor[] {
	const count = role === 'api' ? api : role === 'watch' ? watch : 1;
	return Array.from({ length: count }, (_, lane) => ({ role, lane }));
}

function resolve(placement: string, { cores, memoryBytes }: Machine): string {
	if (placement === 'auto') {
		return cores >= OWN_CORES_MIN && memoryBytes >= OWN_BYTES_MIN ? OWN : SINGLE;
	}
	return placement === 'own' ? OWN : placement === 'single' || placement === MAIN_PLACEMENT ? SINGLE : placement;
}

function parseGroups(text: string): { ok: true; groups: PlacedRole[][] } | { ok: false; rule: string } {
	const seen = new Set<PlacedRole>();
	const groups: PlacedRole[][] = [];
	for (const group of text.split(',')) {
		const roles: PlacedRole[] = [];
		for (const word of group.split('+')) {
			const role = ROLES.find((known) => known === word.trim());
			if (role === undefined) {
				return { ok: false, rule: `must be own, single, main, auto, or groups of the roles ${ROLES.join(', ')} (${JSON.stringify(word)} is none)` };
			}
			if (seen.has(role)) {
				return { ok: false, rule: `must name each role once (${role} is there twice)` };
			}
			seen.add(role);
			roles.push(role);
		}
		groups.push(roles);
	}
	const missing = ROLES.filter((role) => !seen.has(role));
	return missing.length === 0 ? { ok: true, groups } : { ok: false, rule: `must place every role (${missing.join(', ')} missing)` };
}
