/** The command table for locks and elections. */
import type { Command } from '../command.ts';

export const CONCURRENCY_COMMANDS: readonly Command[] = [
	{
		name: 'lock',
		group: 'concurrency',
		usage: '<lockname> [exec-command arg1 arg2 ...]',
		short: 'Holds a lock until interrupted, or while a command runs',
		long: `Acquires a lock and holds it until a signal arrives or the given command exits. The command
runs with ETCD_LOCK_KEY and ETCD_LOCK_REV in its environment. Its exit code is passed through.
If the lock is lost, the command and its descendants are ended, and the exit code is 1.`,
		flags: [{ name: 'ttl', type: 'int', default: '10', help: 'seconds after which the lock is released if this process dies' }],
		load: async () => (await import('./lock.ts')).lock,
	},
	{
		name: 'elect',
		group: 'concurrency',
		usage: '<election-name> [proposal]',
		short: 'Campaigns in an election, or observes its leader',
		flags: [{ name: 'listen', short: 'l', type: 'bool', help: 'print the current leader and every change' }],
		load: async () => (await import('./elect.ts')).elect,
	},
];
