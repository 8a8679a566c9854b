/** A process that locks a data directory, prints "held", and keeps the lock until it is killed. Arguments: path, name, lock kind, user ID. */
import { hostname } from 'node:os';
import { lockDirectory } from '../../../src/storage/data-dir/lock.ts';
import type { LockKind } from '../../../src/storage/data-dir/socket-lock.ts';

const [path = '', name = '', kind = '', user = ''] = process.argv.slice(2);
if (user !== '') {
	process.setuid?.(Number(user));
}
const { lock } = await lockDirectory(path, { pid: process.pid, name, host: hostname() }, kind as LockKind);
if (lock !== null) {
	process.stdout.write('held\n');
	setInterval(() => {}, 1_000);
}
