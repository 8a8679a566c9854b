/** The faults that the dashboard must identify in its first view. Each is injected at one member, and returns a function that repairs it. */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { trackChild } from '../cleanup.ts';
import type { FaultyNode } from '../members/faulty-members.ts';

export interface DashboardFault {
	readonly where: 'leader' | 'follower' | 'any';
	/** Used in test titles. */
	readonly title: string;
	/** The name of the alert that the first view must show. `headline` returns its text. */
	readonly alert: string;
	readonly headline: (member: string) => string;
	readonly make: (node: FaultyNode) => Promise<() => Promise<void>>;
}

export const QUOTA_BYTES = 64 * 2 ** 20;
export const BUSY_ADDRESS = '127.0.0.9';
const LINK_MS = 80;
const DISK_MS = 50;
const BUSY_CLIENTS = 2;
const VALUE_BYTES = 2 ** 20;
const REPAIR_TIMEOUT_MS = 60_000;
const PROGRAM = fileURLToPath(new URL('../loads/busy-client.ts', import.meta.url));

export const DASHBOARD_FAULTS = {
	'slow-link': {
		title: 'a slow link to a follower',
		where: 'follower',
		alert: 'slowNetwork',
		headline: (member) => `The network to ${member} is slow`,
		make: async ({ relay }) => {
			relay.delayMilliseconds = LINK_MS;
			return async () => {
				relay.delayMilliseconds = 0;
			};
		},
	},
	'slow-disk': {
		title: 'a slow disk',
		where: 'any',
		alert: 'slowDisk',
		headline: (member) => `The disk of ${member} is slow`,
		make: async ({ faults }: Pick<FaultyNode, 'faults'>) => {
			faults.begin({ kind: 'delay', calls: ['flush'], argument: DISK_MS });
			return async () => faults.end();
		},
	},
	down: {
		title: 'a member that is down',
		where: 'follower',
		alert: 'etcdMembersDown',
		headline: (member) => `${member} is down`,
		make: async ({ member }: Pick<FaultyNode, 'member'>) => {
			await member.kill();
			return () => member.start();
		},
	},
	full: {
		title: 'a store that is full',
		where: 'leader',
		alert: 'NOSPACE',
		headline: (member) => `The store of ${member} is full`,
		make: async ({ member: { client } }: Pick<FaultyNode, 'member'>) => {
			const value = 'x'.repeat(VALUE_BYTES);
			let revision = 0;
			// Write until a put is rejected.
			for (let i = 0; revision !== -1; i++) {
				revision = await client.put(`full/${i}`, value).catch(() => -1);
			}
			return async () => {
				await client.delete('full/', { rangeEnd: 'full0', deadlineMs: REPAIR_TIMEOUT_MS });
				await client.compact((await client.status()).revision, REPAIR_TIMEOUT_MS);
			};
		},
	},
	flood: {
		title: 'a client that floods a member',
		where: 'leader',
		alert: 'clientFlood',
		headline: (member) => `Client ${BUSY_ADDRESS} is flooding ${member}`,
		make: async ({ member }) => {
			const children = Array.from({ length: BUSY_CLIENTS }, () =>
				spawn(process.execPath, [PROGRAM, member.clientUrl, BUSY_ADDRESS], { stdio: 'inherit' }),
			);
			children.forEach(trackChild);
			return async () => {
				for (const child of children) {
					child.kill('SIGKILL');
				}
			};
		},
	},
} as const satisfies Record<string, DashboardFault>;
