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
