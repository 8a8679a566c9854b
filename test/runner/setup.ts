/**
 * Installs the programs that tests need. Debian packages are installed only with root and apt-get. Programs that Debian lacks, such as the
 * S3-compatible server seaweedfs, come from conda-forge if micromamba is available.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from '../support/cache-folder.ts';

/** A command that succeeds if the program is installed, from the Debian package or from elsewhere. */
export interface NeededProgram {
	readonly program: string;
	readonly arguments: readonly string[];
	readonly package: string;
}

/** The keys are the names that test files declare (prerequisites.ts). */
export const PROGRAMS: Readonly<Record<string, NeededProgram>> = {
	etcdctl: { program: 'etcdctl', arguments: ['help'], package: 'etcd-client' },
	etcd: { program: 'etcd', arguments: ['--version'], package: 'etcd-server' },
	'age-keygen': { program: 'age-keygen', arguments: ['--version'], package: 'age' },
	curl: { program: 'curl', arguments: ['--version'], package: 'curl' },
	gcc: { program: 'gcc', arguments: ['--version'], package: 'gcc' },
	git: { program: 'git', arguments: ['--version'], package: 'git' },
	haproxy: { program: 'haproxy', arguments: ['-v'], package: 'haproxy' },
	ip: { program: 'ip', arguments: ['-V'], package: 'iproute2' },
	nft: { program: 'nft', arguments: ['--version'], package: 'nftables' },
	openssl: { program: 'openssl', arguments: ['version'], package: 'openssl' },
	python3: { program: 'python3', arguments: ['--version'], package: 'python3' },
	spin: { program: 'spin', arguments: ['-V'], package: 'spin' },
	chromium: { program: '/usr/bin/chromium', arguments: ['--version'], package: 'chromium' },
	promtool: { program: 'promtool', arguments: ['--version'], package: 'prometheus' },
	'python3-etcd': { program: '/usr/bin/python3', arguments: ['-c', 'import etcd'], package: 'python3-etcd' },
	'python3-etcd3': { program: '/usr/bin/python3', arguments: ['-c', 'import etcd3'], package: 'python3-etcd3' },
};

/** A conda-forge package, for programs that Debian lacks or has only in an old version. */
interface CondaPackage {
	readonly name: string;
	readonly version: string;
	readonly program: string;
	/** Describes the tests that need the package. */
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
	{ package: 'haproxy', service: 'haproxy' },
	{ package: 'prometheus', service: 'prometheus' },
];

/** `more` lists the additional programs that a row of `npm run prove` needs. */
export function installClients(more: readonly NeededProgram[] = []): void {
	if (findBucketServer() === null) {
		installFromConda(SEAWEEDFS);
	}
	const programs = [...Object.values(PROGRAMS), ...more];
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
		console.log(`setup: some tests cannot run without the Debian packages ${stillMissing.join(', ')}`);
	}
}

export function findBucketServer(): string | null {
	return ['weed', join(folderOf(SEAWEEDFS), 'bin', 'weed')].find((program) => isInstalled(program, ['version'])) ?? null;
}

/** Returns the program's path. If the program is missing and cannot be installed, running that path fails. */
export function installKubernetes(): string {
	return installFromConda(KUBERNETES);
}

/** Returns the program's path, like installKubernetes. */
export function installKubectl(): string {
	return installFromConda(KUBECTL);
}

/** Returns the program's path, like installKubernetes. */
export function installHelm(): string {
	return installFromConda(HELM);
}

/** Returns the program's path, like installKubernetes. */
export function installCoreDns(): string {
	return installFromConda(COREDNS);
}

function folderOf({ name, version }: CondaPackage): string {
	return cacheFolder(`conda-${name}-${version}`);
}

/** Returns the program's path, like installKubernetes. */
export function installFromConda(wanted: CondaPackage): string {
	const { name, version, program, tests } = wanted;
	const folder = folderOf(wanted);
	const installed = join(folder, 'bin', program);
	if (!existsSync(installed) && isInstalled('micromamba', ['--version'])) {
		console.log(`setup: installing ${name}`);
		spawnSync('micromamba', ['create', '-q', '-y', '-p', folder, '-c', 'conda-forge', `${name}=${version}`], { stdio: 'inherit' });
	}
	if (!existsSync(installed)) {
		console.log(`setup: ${tests} cannot run: install ${name}, which provides the command ${program}`);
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
