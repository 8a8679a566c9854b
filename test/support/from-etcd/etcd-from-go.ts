/** Builds the reference versions of etcd from their Go modules, because Debian's etcd is older. Needs Go, and the module cache or a Go proxy. */
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from '../cache-folder.ts';
import { makeTempDirectory } from '../cleanup.ts';
import { run } from '../processes/run.ts';

export const ETCD_VERSION = '3.7.5';

/** Debian's 3.4.23, which is on the PATH. */
export const DEBIAN = 'Debian';
/** The etcd versions that tests run against: Debian's, unless the ETCD_VERSIONS variable lists others. */
export const ETCD_VERSIONS: readonly string[] = (process.env['ETCD_VERSIONS'] ?? DEBIAN).split(',');

/** The module path of etcd 3.4 lacks /v3, so Go can resolve its releases only by pseudo-version. */
const COMMITS_OF_3_4: Readonly<Record<string, string>> = { '3.4.34': '0.0.0-20240911181550-c123b3ea3db3' };
const BUILD_MS = 15 * 60_000;

/** Returns the path of the binary, which is built once per machine. Throws with Go's output if the build fails. */
export function buildEtcd(version = ETCD_VERSION): Promise<string> {
	if (version === DEBIAN) {
		return Promise.resolve('etcd');
	}
	return build('etcd', version.startsWith('3.4.') ? sourceOf34(version, '') : { module: 'go.etcd.io/etcd/server/v3', version });
}

export function isEtcdBuilt(): boolean {
	return existsSync(join(folderOf(ETCD_VERSION), 'etcd'));
}

function folderOf(version: string): string {
	return cacheFolder(`etcd-${version}`);
}

/** Builds the tool that has `snapshot restore` in this version: etcdctl in 3.4, and etcdutl later. */
export function buildRestoreTool(version: string): Promise<string> {
	if (version === DEBIAN) {
		return Promise.resolve('etcdctl');
	}
	return version.startsWith('3.4.')
		? build('etcdctl', sourceOf34(version, '/etcdctl'))
		: build('etcdutl', { module: 'go.etcd.io/etcd/etcdutl/v3', version });
}

export function hasV2Api(version: string): boolean {
	return version === DEBIAN || /^3\.[45]\./.test(version);
}

/** Like `buildEtcd`, for etcdctl. */
export function buildEtcdctl(): Promise<string> {
	return build('etcdctl', { module: 'go.etcd.io/etcd/etcdctl/v3', version: ETCD_VERSION });
}

interface GoSource {
	readonly module: string;
	readonly version: string;
	/** Defaults to `version`. */
	readonly moduleVersion?: string;
	/** The main package. Defaults to the root of the module. */
	readonly packagePath?: string;
}

function sourceOf34(version: string, folder: string): GoSource {
	const moduleVersion = COMMITS_OF_3_4[version];
	if (moduleVersion === undefined) {
		throw new Error(`etcd ${version}: add the pseudo-version of its commit to COMMITS_OF_3_4`);
	}
	return { module: 'go.etcd.io/etcd', version, moduleVersion, packagePath: `go.etcd.io/etcd${folder}` };
}

async function build(name: string, { module, version, moduleVersion = version, packagePath = module }: GoSource): Promise<string> {
	const folder = folderOf(version);
	const program = join(folder, name);
	if (existsSync(program)) {
		return program;
	}
	const work = makeTempDirectory('etcd-build');
	writeFileSync(join(work, 'go.mod'), `module reference\n\ngo 1.27\n\nrequire ${module} v${moduleVersion}\n`);
	const built = join(work, name);
	const options = { cwd: work, env: { GOFLAGS: '-mod=mod' }, withinMs: BUILD_MS };
	const result = await run('go', ['build', '-o', built, packagePath], options).catch((error: unknown) => {
		throw new Error(`building ${name} ${version} requires Go, which could not be run`, { cause: error });
	});
	if (result.code !== 0) {
		throw new Error(`go build of ${name} ${version} failed: ${result.stderr}`);
	}
	mkdirSync(folder, { recursive: true });
	renameSync(built, program);
	return program;
}
