/** Access control of a simulated API worker: the product's own, with simple tokens, and with a synchronous substitute for bcrypt. */
import { createHash } from 'node:crypto';
import { CODES } from '../../src/base/error-codes.ts';
import type { SharedCounts, SharedTimes } from '../../src/protocol/routes.ts';
import type { Counts, Times } from '../../src/runtime/shared-limits/replicas.ts';
import { WorkerGroup } from '../../src/runtime/shared-limits/worker-group.ts';
import { type Access, type AccessPorts, openAccess } from '../../src/server/auth/access.ts';
import { type Attempt, Credentials } from '../../src/server/auth/credentials.ts';
import type { Dice } from './dice.ts';

type SimAccessPorts = Pick<AccessPorts, 'worker' | 'tables' | 'workers' | 'logger' | 'now' | 'later' | 'unixSeconds'> & { readonly dice: Dice };

const BCRYPT_COST = 4;
const BCRYPT_MILLISECONDS = 5;
const LETTERS = [...'abcdefghijklmnopqrstuvwxyz'];

export function openSimAccess(ttlSeconds: number, { dice, ...given }: SimAccessPorts): Access {
	const ports: AccessPorts = {
		...given,
		signer: null,
		audit: null,
		randomLetters: (count) => Array.from({ length: count }, () => dice.pick(LETTERS)).join(''),
		sha256: (text) => createHash('sha256').update(text).digest(),
		keyedHash: (text) => text,
		offload: () => {
			throw new Error('the simulator has no bcrypt thread');
		},
	};
	const settings = { bcryptCost: BCRYPT_COST, auditLog: '', namesByCertificate: false, v2AnonymousAccess: false };
	return { ...openAccess({ ...settings, token: { kind: 'simple', ttlSeconds } }, ports), credentials: new SimCredentials(ports) };
}

/** The group of all API workers of a process. They use the same maps, instead of replicating them over a channel. */
export class SimWorkerGroup extends WorkerGroup {
	readonly #counts: Partial<Record<SharedCounts, Counts>> = {};
	readonly #times: Partial<Record<SharedTimes, Times>> = {};

	override counts(name: SharedCounts): Counts {
		this.#counts[name] ??= super.counts(name);
		return this.#counts[name];
	}

	override times(name: SharedTimes, keysMax: number): Times {
		this.#times[name] ??= super.times(name, keysMax);
		return this.#times[name];
	}
}

/** The product's class awaits promises, which never settle during a simulated run. */
class SimCredentials extends Credentials {
	readonly #later: AccessPorts['later'];

	constructor(ports: AccessPorts) {
		super(BCRYPT_COST, ports);
		this.#later = ports.later;
	}

	override verify({ storedHash, password }: Attempt, done: (code: number) => void): void {
		this.#later(BCRYPT_MILLISECONDS, () => done((storedHash === hashOf(password) ? CODES.ok : CODES.auth_failed).code));
	}

	override hash(password: string, done: (result: string) => void): void {
		this.#later(BCRYPT_MILLISECONDS, () => done(hashOf(password)));
	}
}

/** Has the format of a bcrypt hash. */
function hashOf(password: string): string {
	return `$2b$04$${createHash('sha256').update(password).digest('hex').slice(0, 53)}`;
}
