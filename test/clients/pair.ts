/** Starts the two systems that a client suite compares: a fresh quorate with a given configuration, and a fresh Debian etcd. Each has one member. */
import { after, before } from 'node:test';
import { removeTempDirectory } from '../support/cleanup.ts';
import { eventually } from '../support/eventually.ts';
import { isFullForm } from '../support/full-form.ts';
import { type Member, startEtcd, startMember } from '../support/members/member.ts';
import type { Configuration } from './configurations.ts';

export interface Pair {
	readonly quorate: Member;
	readonly etcd: Member;
}

/** Makes password hashing cheap. */
const CHEAP_BCRYPT = { 'bcrypt-cost': '4' };

interface SharedPair {
	/** Number of unfinished suites in this process that use the pair. */
	users: number;
	started: Promise<Pair> | null;
}

/** Keyed by the flags. */
const shared = new Map<string, SharedPair>();

/**
 * Call inside a describe(). Returns a getter for a pair that lives as long as the suite's tests. In a short run, the suites of one process share a
 * pair if they use the same configuration. test/runner/file-groups.ts defines which files share a process.
 */
export function usePair(configuration: Configuration): () => Pair {
	const key = isFullForm ? `${shared.size}` : JSON.stringify(configuration.flags);
	const one = shared.get(key) ?? { users: 0, started: null };
	shared.set(key, one);
	one.users++;
	let pair: Pair | null = null;
	before(async () => {
		one.started ??= startPair(configuration);
		pair = await one.started;
	});
	after(async () => {
		one.users--;
		if (one.users === 0 && pair !== null) {
			one.started = null;
			await endPair(pair);
		}
	});
	return () => {
		if (pair === null) {
			throw new Error('the pair has not been started');
		}
		return pair;
	};
}

async function startPair({ flags }: Configuration): Promise<Pair> {
	const [quorate, etcd] = await Promise.all([startMember({ flags: { ...CHEAP_BCRYPT, ...flags } }), startEtcd({ flags: CHEAP_BCRYPT })]);
	// Setting the cluster version is etcd's last internal write. After it, the indexes are stable.
	await eventually(() => isVersionDecided(etcd), { what: 'etcd to decide on its cluster version' }).catch(async (error) => {
		await endPair({ quorate, etcd });
		throw error;
	});
	return { quorate, etcd };
}

async function endPair({ quorate, etcd }: Pair): Promise<void> {
	for (const member of [quorate, etcd]) {
		member.client.close();
		await member.kill();
		removeTempDirectory(member.dataDir);
	}
}

async function isVersionDecided(etcd: Member): Promise<boolean> {
	const response = await fetch(`${etcd.clientUrl}/version`);
	return !(await response.text()).includes('not_decided');
}
