/** The flags of `snapshot restore`. Those that are not ignored are passed on to `quorate import`. */
import { type Flag, ignoredFlag } from '../../../base/arguments/flag.ts';

export const LOCK_TIMEOUT = ignoredFlag('timeout', 'duration', 'the file is read without waiting for a lock');

export const RESTORE_FLAGS: readonly Flag[] = [
	LOCK_TIMEOUT,
	ignoredFlag('initial-memory-map-size', 'size', 'the store grows as needed'),
	{ name: 'wal-dir', type: 'string', help: 'the directory for the WAL (default: the data directory)' },
	{ name: 'bump-revision', type: 'uint', help: "increase the snapshot's latest revision by this amount" },
	{ name: 'data-dir', type: 'string', help: 'the data directory to create (default <name>.quorate, or <name>.etcd as etcdctl or etcdutl)' },
	{ name: 'initial-advertise-peer-urls', type: 'string', help: 'peer URLs that the restored member advertises' },
	{ name: 'initial-cluster', type: 'string', help: 'initial members of the restored cluster' },
	{ name: 'initial-cluster-token', type: 'string', help: 'initial cluster token of the restored cluster' },
	{ name: 'mark-compacted', type: 'bool', help: 'mark all earlier revisions as compacted (use with --bump-revision)' },
	{ name: 'name', type: 'string', help: 'name of the restored member' },
	{ name: 'skip-hash-check', type: 'bool', help: 'accept a file without a SHA-256, such as a copy from a data directory' },
];
