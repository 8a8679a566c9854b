/**
 * The setup step of `npm test`. It installs the Debian packages that the tests with real clients need: etcd-client, etcd-server, age, chromium,
 * prometheus, python3-etcd and python3-etcd3. That requires root and apt-get. Otherwise it prints what to install, and those tests fail; they are not
 * skipped. seaweedfs, an S3-compatible server, is not in Debian and is installed from conda-forge if micromamba is available.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** A command that succeeds if the program is installed, from the Debian package or from elsewhere. */
export interface NeededProgram {
	readonly program: string;
	readonly arguments: readonly string[];
	readonly package: string;
}

const PROGRAMS: readonly NeededProgram[] = [
	{ program: 'etcdctl', arguments: ['help'], package: 'etcd-client' },
	{ program: 'etcd', arguments: ['--version'], package: 'etcd-server' },
	{ program: 'age-keygen', arguments: ['--version'], package: 'age' },
	{ program: 'curl', arguments: ['--version'], package: 'curl' },
	{ program: 'chromium', arguments: ['--version'], package: 'chromium' },
	{ program: 'promtool', arguments: ['--version'], package: 'prometheus' },
	{ program: '/usr/bin/python3', arguments: ['-c', 'import etcd'], package: 'python3-etcd' },
	{ program: '/usr/bin/python3', arguments: ['-c', 'import etcd3'], package: 'python3-etcd3' },
];

/** A conda-forge package, for programs that Debian lacks or has only in an old version. */
interface CondaPackage {
	readonly name: string;
	readonly version: string;
	readonly program: string;
	/** Describes the tests that fail without the package. */
	readonly tests: string;
}

export const GO: NeededProgram = { program: 'go', arguments: ['version'], package: 'golang-go' };

const SEAWEEDFS: CondaPackage = { name: 'seaweedfs', version: '4.18', program: 'weed', tests: 'the tests of S3 backups' };
const KUBERNETES: CondaPackage = { name: 'kubernetes-server', version: '1.34.3', program: 'kube-apiserver', tests: 'the Kubernetes test' };
const KUBECTL: CondaPackage = { name: 'kubernetes-client', version: '1.34.3', program: 'kubectl', tests: 'the tests that run kubectl' };
const COREDNS: CondaPackage = { name: 'coredns', version: '1.8.4', program: 'coredns', tests: 'the tests on Kubernetes nodes' };
const HELM: CondaPackage = { name: 'kubernetes-helm', version: '4.2.0', program: 'helm', tests: 'the tests of the Helm chart' };

/** System services that the packages start when they are installed. */
const SERVICES: readonly { readonly package: string; readonly service: string }[] = [
	{ package: 'etcd-server', service: 'etcd' },
	{ package: 'prometheus', service: 'prometheus' },
];

/** `more` lists the additional programs that a row of `npm run prove` needs. */
export function installClients(more: readonly NeededProgram[] = []): void {
	installBucketServer();
	const programs = [...PROGRAMS, ...more];
	const missing = missingPackages(programs);
	if (missing.length === 0) {
		return;
	}
	if (process.getuid?.() === 0 && isInstalled('apt-get', ['--version'])) {
		console.log(`setup: installing ${missing.join(', ')}`);
		aptGet(['update', '-q']);
		aptGet(['install', '-q', '-y', '--no-install-recommends', ...missing]);
		for (const { package: name, service } of SERVICES) {
			if (missing.includes(name)) {
				stopService(service);
			}
		}
	}
	const stillMissing = missingPackages(programs);
	if (stillMissing.length > 0) {
		console.log(`setup: the tests with real clients will fail: install the Debian packages ${stillMissing.join(', ')}`);
	}
}

/** Returns the program's path. If the program is missing and cannot be installed, running that path fails. */
export function installBucketServer(): string {
	if (isInstalled('weed', ['version'])) {
		return 'weed';
	}
	return installFromConda(SEAWEEDFS);
}

/** Returns the program's path, like installBucketServer. */
export function installKubernetes(): string {
	return installFromConda(KUBERNETES);
}

/** Returns the program's path, like installBucketServer. */
export function installKubectl(): string {
	return installFromConda(KUBECTL);
}

/** Returns the program's path, like installBucketServer. */
export function installHelm(): string {
	return installFromConda(HELM);
}

/** Returns the program's path, like installBucketServer. */
export function installCoreDns(): string {
	return installFromConda(COREDNS);
}

function installFromConda({ name, version, program, tests }: CondaPackage): string {
	const folder = join(tmpdir(), `quorate-conda-${name}-${version}`);
	const installed = join(folder, 'bin', program);
	if (!existsSync(installed) && isInstalled('micromamba', ['--version'])) {
		console.log(`setup: installing ${name}`);
		spawnSync('micromamba', ['create', '-q', '-y', '-p', folder, '-c', 'conda-forge', `${name}=${version}`], { stdio: 'inherit' });
	}
	if (!existsSync(installed)) {
		console.log(`setup: ${tests} will fail: install ${name}, which provides the command ${program}`);
	}
	return installed;
}

function missingPackages(programs: readonly NeededProgram[]): string[] {
	return programs.filter((row) => !isInstalled(row.program, row.arguments)).map((row) => row.package);
}

function isInstalled(program: string, args: readonly string[]): boolean {
	return spawnSync(program, args, { stdio: 'ignore' }).status === 0;
}

function aptGet(args: readonly string[]): void {
	spawnSync('apt-get', args, { stdio: 'inherit', env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' } });
}

/** Under systemd, installing the package starts its server. etcd's would occupy the ports that `npm start` uses. */
function stopService(service: string): void {
	spawnSync('systemctl', ['disable', '--now', service], { stdio: 'ignore' });
}
