/** The command table for keys, transactions, watches and leases. */
import type { Command } from '../command.ts';
import { DEL_FLAGS, GET_FLAGS, PUT_FLAGS, WATCH_FLAGS } from './flags.ts';

const PUT_HELP = `Sets the value of a key. If the value is omitted, it is read from standard input:

  cat file | quorate ctl put <key>

If the value starts with -, put -- before it:

  quorate ctl put <key> -- <value>`;

const TXN_HELP = `Runs several requests atomically. Standard input has three parts, each ended by an empty line:
the conditions, the requests to run if all of them hold, and the requests to run otherwise:

  mod("key1") > "0"

  put key1 "overwrote-key1"

  put key1 "created-key1"
  put key2 "some extra key"

Conditions compare create, mod, ver (numbers), val (text) or lease (in hex) with =, !=, < or >.
Requests are get, put and del, with their flags.`;

const WATCH_HELP = `Prints changes as they happen. A command given after -- runs for each change, with the variables
ETCD_WATCH_REVISION, ETCD_WATCH_EVENT_TYPE, ETCD_WATCH_KEY and ETCD_WATCH_VALUE. The keys can also be
given in ETCDCTL_WATCH_KEY and ETCDCTL_WATCH_RANGE_END instead of arguments.`;

const LEASE_ID = '<leaseID>';

export const KV_COMMANDS: readonly Command[] = [
	{
		name: 'get',
		group: 'kv',
		usage: '[options] <key> [range_end]',
		short: 'Gets a key or a range of keys (range_end is exclusive)',
		flags: GET_FLAGS,
		load: async () => (await import('./get.ts')).get,
	},
	{
		name: 'put',
		group: 'kv',
		usage: '[options] <key> <value>',
		short: 'Sets the value of a key',
		long: PUT_HELP,
		flags: PUT_FLAGS,
		load: async () => (await import('./put.ts')).put,
	},
	{
		name: 'del',
		group: 'kv',
		usage: '[options] <key> [range_end]',
		short: 'Deletes a key or a range of keys (range_end is exclusive)',
		flags: DEL_FLAGS,
		load: async () => (await import('./del.ts')).del,
	},
	{
		name: 'txn',
		group: 'kv',
		usage: '[options]',
		short: 'Runs several requests as one conditional transaction',
		long: TXN_HELP,
		flags: [{ name: 'interactive', short: 'i', type: 'bool', help: 'prompt for each part of the transaction' }],
		load: async () => (await import('./txn.ts')).txn,
	},
	{
		name: 'compaction',
		group: 'kv',
		usage: '[options] <revision>',
		short: 'Discards the history before a revision',
		flags: [{ name: 'physical', type: 'bool', help: 'wait until the old revisions are deleted from disk' }],
		load: async () => (await import('./del.ts')).compact,
	},
	{
		name: 'watch',
		group: 'kv',
		usage: '[options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]',
		short: 'Watches keys and prints their changes',
		long: WATCH_HELP,
		flags: WATCH_FLAGS,
		load: async () => (await import('./watch.ts')).watch,
	},
	{
		name: 'lease',
		group: 'kv',
		short: 'Grants, renews, shows and revokes leases',
		commands: [
			{ name: 'grant', usage: '<ttl>', short: 'Creates a lease with a TTL of <ttl> seconds', load: async () => (await import('./lease.ts')).grant },
			{ name: 'revoke', usage: LEASE_ID, short: 'Revokes a lease and deletes its keys', load: async () => (await import('./lease.ts')).revoke },
			{
				name: 'timetolive',
				usage: `${LEASE_ID} [options]`,
				short: "Shows a lease's remaining TTL",
				flags: [{ name: 'keys', type: 'bool', help: 'also list the attached keys' }],
				load: async () => (await import('./lease.ts')).timeToLive,
			},
			{ name: 'list', short: 'Lists all leases', load: async () => (await import('./lease.ts')).list },
			{
				name: 'keep-alive',
				usage: `[options] ${LEASE_ID}`,
				short: 'Keeps a lease alive by renewing it periodically',
				flags: [{ name: 'once', type: 'bool', help: 'renew the lease once and exit' }],
				load: async () => (await import('./lease.ts')).keepAlive,
			},
		],
	},
];
