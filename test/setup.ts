/**
 * The set-up step of `npm test`: Debian's etcd-client, etcd-server, age, chromium, prometheus, python3-etcd and python3-etcd3, which the tests with real clients need.
 * Installs them where it may (root and apt-get); elsewhere it says what to install, and those tests fail: they are not skipped.
 * seaweedfs, a server that speaks S3, is in no Debian: it comes from conda-forge, where there is micromamba.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** A command that succeeds where the Debian package is installed, or the same program from elsewhere. */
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

/** Of conda-forge, for what is in no Debian, or only as an old version. */
interface CondaPackage {
	readonly name: string;
	readonly version: string;
	readonly program: string;
	/** What fails without it. */
	readonly tests: string;
}

const SEAWEEDFS: CondaPackage = { name: 'seaweedfs', version: '4.18', program: 'weed', tests: 'the tests of backups in buckets' };
const KUBERNETES: CondaPackage = { name: 'kubernetes-server', version: '1.34.3', program: 'kube-apiserver', tests: 'the proof with Kubernetes' };

/** What the packages start. */
const SERVICES: readonly { readonly package: string; readonly service: string }[] = [
	{ package: 'etcd-server', service: 'etcd' },
	{ package: 'prometheus', service: 'prometheus' },
];

/** more: what a row of npm run prove needs besides. */
export function installClients(more: readonly NeededProgram[] = []): void {
	installBucketServer();
	const programs = [...PROGRAMS, ...more];
	const missing = missingPackages(programs);
	if (missing.length === 0) {
		return;
	}
	if (process.getuid?.() === 0 && isThere('apt-get', ['--version'])) {
		console.log(`set-up: installing ${missing.join(', ')}`);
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
		console.log(`set-up: the tests with real clients will fail: install ${stillMissing.join(', ')} (Debian's names)`);
	}
}

/** Its path; where it is missing and cannot be installed, one that cannot be run. */
export function installBucketServer(): string {
	if (isThere('weed', ['version'])) {
		return 'weed';
	}
	return installFromConda(SEAWEEDFS);
}

/** Its path, as above. */
export function installKubernetes(): string {
	return installFromConda(KUBERNETES);
}

function installFromConda({ name, version, program, tests }: CondaPackage): string {
	const folder = join(tmpdir(), `quorate-conda-${name}-${version}`);
	const installed = join(folder, 'bin', program);
	if (!existsSync(installed) && isThere('micromamba', ['--version'])) {
		console.log(`set-up: installing ${name}`);
		spawnSync('micromamba', ['create', '-q', '-y', '-p', folder, '-c', 'conda-forge', `${name}=${version}`], { stdio: 'inherit' });
	}
	if (!existsSync(installed)) {
		console.log(`set-up: ${tests} will fail: install ${name} (the command ${program})`);
	}
	return installed;
}

function missingPackages(programs: readonly NeededProgram[]): string[] {
	return programs.filter((row) => !isThere(row.program, row.arguments)).map((row) => row.package);
}

function isThere(program: string, words: readonly string[]): boolean {
	return spawnSync(program, words, { stdio: 'ignore' }).status === 0;
}

function aptGet(words: readonly string[]): void {
	spawnSync('apt-get', words, { stdio: 'inherit', env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' } });
}

/** Where there is systemd, the package has just started a server, etcd's on the ports that `npm start` uses. */
function stopService(service: string): void {
	spawnSync('systemctl', ['disable', '--now', service], { stdio: 'ignore' });
}
