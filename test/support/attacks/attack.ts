/** Describes an attack: a number of connections that each send an opening, and then more bytes at an interval. swarm.ts executes it. */

export interface Attack {
	/** The threat's number in test/cluster/security/advisories.test.ts. */
	readonly threat: string;
	readonly listener: 'client' | 'peer' | 'tls';
	/** The number of connections kept open. Connections that the server closes are reopened. */
	readonly connections: number;
	/** If false, the attacker never reads from its sockets. */
	readonly readsResponses: boolean;
	/** Returns the bytes to send right after connecting. */
	hello(): Buffer;
	/** Returns the bytes to send every `everyMs`, or null for none. `n` counts from 0 on each connection. */
	more(n: number): Buffer | null;
	readonly everyMs: number;
	/** The allowed growth of the member's memory: its configured buffer limits plus the runtime's overhead. */
	readonly growthMaxBytes: number;
}

export const NOTHING = Buffer.alloc(0);
const MEBIBYTE = 2 ** 20;

/** Fills in the defaults: the attack targets the client port, reads its responses, and costs the member little memory. */
export function attack(fields: Pick<Attack, 'threat' | 'connections'> & Partial<Attack>): Attack {
	return { listener: 'client', readsResponses: true, hello: () => NOTHING, more: () => null, everyMs: 20, growthMaxBytes: 256 * MEBIBYTE, ...fields };
}

export function repeat(count: number, make: (i: number) => Buffer): Buffer {
	return Buffer.concat(Array.from({ length: count }, (_, i) => make(i)));
}
