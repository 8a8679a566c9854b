/** Machines that run systemd, each in its own namespaces and cgroup, with its own /etc, /var and /root. The calling process must be isolated. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { eventually } from '../../support/eventually.ts';
import { run } from '../../support/processes/run.ts';
import { addPodNetwork } from '../network/pod-network.ts';

/** The PATH of root on a machine, which has nothing from the checkout. */
export const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Stand-ins for `ssh root@HOST COMMAND` and `scp [-rp] SOURCE root@HOST:[PATH]`. The file pids/HOST has the ID of the machine's first process. */
const PROGRAMS = {
	ssh: `exec nsenter --all --target "$(cat "\${0%/*}/pids/\${1#root@}")" --root \\
	env -i -C /root HOME=/root PATH=${SYSTEM_PATH} npm_config_prefix=/usr/local bash -e -o pipefail -c "$2"`,
	scp: `target=\${*: -1}; target=\${target#root@}; host=\${target%:*}; path=\${target##*:}
exec cp "\${@:1:$#-1}" "/proc/$(cat "\${0%/*}/pids/$host")/root\${path:-/root}"`,
};

export class Machines {
	/** Has the programs ssh and scp. */
	readonly bin = makeTempDirectory('remote');
	readonly #directory = makeTempDirectory('machines');
	readonly #cgroup: string;
	readonly #booted: ChildProcess[] = [];
	readonly #logs = new Map<string, string>();

	constructor() {
		const mounted = /^cgroup2? (\S+) cgroup2 /m.exec(readFileSync('/proc/mounts', 'utf8'))?.[1];
		const own = /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1];
		assert.ok(mounted !== undefined && own !== undefined, 'systemd needs the cgroup2 file system');
		this.#cgroup = mkdtempSync(join(mounted, own, 'quorate-machines-'));
		mkdirSync(join(this.bin, 'pids'));
		mkdirSync(join(this.#directory, 'backups'));
		for (const [name, text] of Object.entries(PROGRAMS)) {
			writeFileSync(join(this.bin, name), `#!/bin/bash\n${text}\n`, { mode: 0o755 });
		}
	}

	/** `host` is the name by which ssh reaches the machine. */
	async boot(host: string, { ipv4, ipv6 }: Readonly<Record<'ipv4' | 'ipv6', string>>): Promise<void> {
		const { namespace } = addPodNetwork(ipv4);
		execFileSync('ip', ['-n', namespace, 'address', 'add', `${ipv6}/64`, 'dev', 'eth0', 'nodad']);
		const [cgroup, directory] = [join(this.#cgroup, namespace), join(this.#directory, namespace)];
		mkdirSync(cgroup);
		const unshare = ['unshare', '--mount', '--pid', '--cgroup', '--uts', '--ipc', '--mount-proc', '--fork', '--kill-child'];
		const boot = ['sh', join(import.meta.dirname, 'boot.sh'), directory, join(this.#directory, 'backups')];
		const command = ['-c', 'echo 0 > "$0/cgroup.procs" && exec "$@"', cgroup, 'ip', 'netns', 'exec', namespace, ...unshare, ...boot];
		const child = spawn('sh', command, { stdio: ['ignore', 'inherit', 'inherit'] });
		this.#booted.push(child);
		this.#logs.set(host, join(directory, 'var/log/services.log'));
		await eventually(
			() => {
				const pid = readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').trim();
				writeFileSync(join(this.bin, 'pids', host), pid);
				return pid !== '' && existsSync(`/proc/${pid}/root/run/systemd/private`) && readFileSync(`/proc/${pid}/comm`, 'utf8') === 'systemd\n';
			},
			{ what: `systemd on ${host}` },
		);
	}

	/** Runs the commands as root, and returns their standard output. They must succeed. */
	async run(host: string, commands: string): Promise<string> {
		const { code, stdout, stderr } = await run(join(this.bin, 'ssh'), [`root@${host}`, commands], { withinMs: 300_000 });
		assert.equal(code, 0, `on ${host}: ${commands}\n${stdout}\n${stderr}`);
		return stdout;
	}

	/** The output of the machine's services. */
	log(host: string): string {
		const path = this.#logs.get(host) ?? '';
		return existsSync(path) ? readFileSync(path, 'utf8') : '';
	}

	async close(): Promise<void> {
		for (const child of this.#booted.filter(({ exitCode }) => exitCode === null)) {
			child.kill('SIGKILL');
			await once(child, 'exit');
		}
		const remove = async (): Promise<boolean> => (await run('find', [this.#cgroup, '-depth', '-type', 'd', '-delete'])).code === 0;
		await eventually(remove, { what: 'the processes of the machines to end' });
	}
}
