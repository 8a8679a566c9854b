/** The kinds of actors that make up a member. --placement assigns them to threads. */
export const ROLES = ['raft', 'log', 'store', 'peer', 'watch', 'api'] as const;
export type Role = (typeof ROLES)[number];

/** Identifies an actor within the process. `workerId` is 0 for roles with a single actor. */
export interface Address {
	readonly role: Role;
	readonly workerId: number;
}

export function addressKey(address: Address): string {
	return `${address.role}/${address.workerId}`;
}

/** The name of an actor in messages and in the list of threads. Only API and watch workers are numbered, as in `raft` and `api/0`. */
export function actorName(address: Address): string {
	return address.role === 'api' || address.role === 'watch' ? addressKey(address) : address.role;
}

/** The name of the thread that runs these actors: an actor's name, `actors` for a thread with every role, or its roles, as in `raft+log+peer`. */
export function threadName(actors: readonly Address[]): string {
	const roles = [...new Set(actors.map(({ role }) => role))];
	if (actors.length === 1) {
		return actors.map(actorName).join();
	}
	return roles.length === ROLES.length ? 'actors' : roles.join('+');
}
