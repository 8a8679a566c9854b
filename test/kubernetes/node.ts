/** A machine with containerd and a kubelet, in its own namespaces and cgroups. It needs root and cgroup v1. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { BRIDGE } from '../helm/network.ts';
import { eventually } from '../support/eventually.ts';
import { run } from '../support/processes/run.ts';
import { PAUSE_IMAGE, type Programs, ROOT } from './programs.ts';

export type Family = 4 | 6;

export interface NodeOptions {
	/** Unique on the network, from 2 to 99. */
	readonly number: number;
	/** The first is the primary family. */
	readonly families: readonly Family[];
	/** The cluster's folder. */
	readonly folder: string;
	readonly programs: Programs;
}

const NAMESPACES = ['--net', '--mount', '--pid', '--uts', '--ipc', '--cgroup'];
const SHELL_SECONDS = 600;
/** The cgroups of this process. A node's cgroups are their children, so their limits still apply. */
const HIERARCHIES = [...readFileSync('/proc/self/cgroup', 'utf8').matchAll(/^\d+:([^:\n]+):(.*)$/gm)].map(([, controllers = '', path = '']) => ({
	controllers,
	parent: join('/sys/fs/cgroup', controllers.replace('name=', ''), path),
}));

/** The networks are reserved for documentation. The test process has the number 1. */
export function addressOf(number: number, family: Family): string {
	return family === 4 ? `192.0.2.${number}` : `2001:db8::${number}`;
}

export class Node {
	readonly name: string;
	readonly addresses: readonly string[];
	readonly #options: NodeOptions;
	readonly #cgroups: readonly string[];
	#process: ChildProcess | null = null;
	#pid = '';

	constructor(options: NodeOptions) {
		assert.ok(HIERARCHIES.length > 0, 'the nodes need cgroup v1: boot with systemd.unified_cgroup_hierarchy=0');
		this.#options = options;
		this.name = `node-${options.number}`;
		this.addresses = options.families.map((family) => addressOf(options.number, family));
		this.#cgroups = HIERARCHIES.map(({ parent }) => join(parent, `${options.folder.replace(/.*\//, '')}-${this.name}`));
	}

	/** The path of a file on the node's disk, such as `home/FILE`, `etc/FILE`, or `log/FILE` for /var/log. /etc must not be written through it. */
	pathOf(file: string): string {
		return join(this.#options.folder, this.name, file);
	}

	async boot(): Promise<void> {
		const { folder, families, number, programs } = this.#options;
		for (const cgroup of this.#cgroups) {
			mkdirSync(cgroup, { recursive: true });
			for (const file of ['cpuset.cpus', 'cpuset.mems'].filter((name) => existsSync(join(cgroup, name)))) {
				execFileSync('sh', ['-c', `cat ../${file} > ${file}`], { cwd: cgroup });
			}
		}
		const subnets = families.map((family) => (family === 4 ? `10.244.${number}.0/24` : `fd00:244:0:${number}::/64`));
		const routes = families.map((family) => ({ dst: family === 4 ? '0.0.0.0/0' : '::/0' }));
		const ipam = { type: 'host-local', ranges: subnets.map((subnet) => [{ subnet }]), routes };
		const env = {
			PATH: programs.path,
			NAME: this.name,
			DISK: this.pathOf(''),
			PACKAGES: programs.packages,
			VOLUMES: join(folder, 'volumes'),
			CONTROLLERS: HIERARCHIES.map(({ controllers }) => controllers).join(' '),
			CNI: JSON.stringify({ cniVersion: '0.4.0', name: 'pods', plugins: [{ type: 'bridge', isGateway: true, hairpinMode: true, ipam }] }),
			PAUSE_IMAGE,
		};
		const command = ['unshare', ...NAMESPACES, '--fork', '--kill-child', '--mount-proc', 'bash', join(import.meta.dirname, 'node-init.sh')];
		const child = spawn('sh', this.#inCgroups(command), { env, stdio: ['pipe', 'pipe', 'inherit'] });
		this.#process = child;
		await Promise.race([once(child.stdout, 'data'), once(child, 'exit').then(() => assert.fail(`${this.name} did not boot`))]);
		this.#pid = readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').trim();
		const link = `link add node${this.#pid} master ${BRIDGE} up type veth peer name eth0 netns ${this.#pid}`;
		const toPods = subnets.map((subnet, i) => `route replace ${subnet} via ${this.addresses[i]}`);
		execFileSync('ip', ['-batch', '-'], { input: [link, ...toPods].join('\n') });
		const addressing = families.map(
			(family, i) =>
				`ip address add ${this.addresses[i]}/${family === 4 ? 24 : 64} dev eth0; ip route add default via ${addressOf(1, family)}
				echo ${this.addresses[i]} ${this.name} >> /etc/hosts`,
		);
		await this.shell(['ip link set lo up; ip link set eth0 up', ...addressing].join('\n'));
		child.stdin.write('\n');
		await eventually(() => this.shell('ctr version'), { what: 'containerd', everyMs: 500 });
	}

	/** Kills every process at once. No connection is closed, because the network is cut first. */
	async powerOff(): Promise<void> {
		const child = this.#process;
		this.#process = null;
		if (child !== null && child.exitCode === null) {
			execFileSync('ip', ['link', 'delete', `node${this.#pid}`]);
			child.kill('SIGKILL');
			await once(child, 'exit');
		}
		const remove = async () => (await run('find', [...this.#cgroups.filter(existsSync), '-depth', '-type', 'd', '-delete'])).code === 0;
		await eventually(() => !this.#cgroups.some(existsSync) || remove(), { what: 'the removal of the cgroups', everyMs: 500 });
	}

	async importImages(archives: readonly string[]): Promise<void> {
		await this.shell(archives.map((archive) => `ctr --namespace k8s.io images import ${archive}`).join('\n'));
	}

	/** Copies a file from the disk of another node. */
	copyFrom(other: Node, file: string, to = file): void {
		copyFileSync(other.pathOf(file), this.pathOf(to));
	}

	/** Runs a script in root's home directory, where `config` is the checkout's folder. It must succeed. Returns its standard output. */
	async shell(script: string): Promise<string> {
		// The timeout of `run` kills only nsenter, and the script would keep the pipes open.
		const timeout = ['timeout', '--signal=KILL', String(SHELL_SECONDS)];
		const { code, stdout, stderr } = await run('sh', this.#entering(script, timeout), { withinMs: 2_000 * SHELL_SECONDS });
		assert.equal(code, 0, `${this.name}: ${script}\n${stdout.slice(-6_000)}${stderr.slice(-6_000)}`);
		return stdout;
	}

	/** Starts a command that runs until the caller closes its input. */
	start(command: string) {
		return spawn('sh', this.#entering(`${command} & read -r || kill $!; wait`), { stdio: ['pipe', 'pipe', 'inherit'] });
	}

	#entering(script: string, wrapper: readonly string[] = []): string[] {
		const variables = [`HOME=${this.pathOf('home')}`, `PATH=${this.#options.programs.path}`, 'KUBECONFIG=/etc/kubernetes/admin.conf'];
		const bash = ['bash', '-ec', `cd; [ -e config ] || ln -sfn ${join(ROOT, 'config')} config\n${script}`];
		return this.#inCgroups(['nsenter', '--target', this.#pid, ...NAMESPACES, 'env', '-i', ...variables, ...wrapper, ...bash]);
	}

	/** Returns the arguments for `sh`. */
	#inCgroups(command: readonly string[]): string[] {
		return ['-ec', `${this.#cgroups.map((cgroup) => `echo $$ > ${cgroup}/cgroup.procs; `).join('')}exec "$@"`, 'sh', ...command];
	}
}
