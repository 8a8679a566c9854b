/** A temporary, minimal Debian system with etcd, in which the Debian package can be installed. systemd does not run in it. */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../../src/packaging/tools.ts';
import { makeTempDirectory } from '../support/cleanup.ts';

/** $1 is the root directory, and $2 is the script. The new network namespace has only a loopback device, so the default ports are free. */
const ENTER = `set -e
ip link set lo up
mount -t proc proc "$1/proc"
exec env --ignore-environment PATH=/usr/sbin:/usr/bin:/sbin:/bin chroot "$1" sh -ec "$2"`;

/** Starts the member with the user, directory and variables of the systemd unit. */
const START = `cd /var/lib/quorate
(set -a; . /etc/default/quorate; exec setpriv --reuid quorate --regid quorate --clear-groups /usr/bin/quorate) &
member=$!
for try in $(seq 100); do quorate ctl endpoint health >/dev/null 2>&1 && break; sleep 0.2; done`;

export class DebianRoot {
	readonly #directory = join(makeTempDirectory('debian'), 'root');

	/** Copies `file` to /package.deb. */
	constructor(file: string) {
		run('mmdebstrap', ['--variant=essential', '--include=adduser,libatomic1,libstdc++6,etcd-server,etcd-client', 'bookworm', this.#directory]);
		copyFileSync(file, join(this.#directory, 'package.deb'));
	}

	/** Returns the script's standard output, and throws if it fails. Its mounts and processes end with it. */
	run(script: string): string {
		return run('unshare', ['--mount', '--net', '--pid', '--fork', '--kill-child', 'sh', '-c', ENTER, 'sh', this.#directory, script]);
	}

	withMember(script: string): string {
		return this.run(`${START}\n${script}\nkill $member; wait $member`);
	}
}
