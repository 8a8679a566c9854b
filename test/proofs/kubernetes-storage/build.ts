/**
 * Compiles the storage tests of k8s.io/apiserver, at the version in go.mod, so that they start an external server. Go does not allow overlays of
 * the module cache, so the build edits a temporary copy of the module. Needs Go, and the module cache or a Go proxy.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { cacheFolder } from '../../support/cache-folder.ts';
import { makeTempDirectory, removeTempDirectory } from '../../support/cleanup.ts';
import { run } from '../../support/processes/run.ts';

const MODULE = 'k8s.io/apiserver';
const INPUTS = ['go.mod', 'go.sum', 'external_server.go'];
const EMBEDDED_START = 'embed.StartEtcd(cfg)';
const EXTERNAL_START = 'startExternal(t, cfg)';
const BUILD_MS = 30 * 60_000;

/** Returns the path of the test binary of each package below pkg/storage. The binaries are built once per machine and version of the inputs. */
export async function buildStorageTests(packages: readonly string[]): Promise<(name: string) => string> {
	const hash = createHash('sha256').update(`${packages} ${EXTERNAL_START}`);
	for (const input of INPUTS) {
		hash.update(readFileSync(join(import.meta.dirname, input)));
	}
	const folder = cacheFolder(`kubernetes-storage-${hash.digest('hex').slice(0, 12)}`);
	const binaryOf = (name: string): string => join(folder, `${basename(name)}.test`);
	if (packages.every((name) => existsSync(binaryOf(name)))) {
		return binaryOf;
	}
	console.log(`progress: downloading and compiling the tests of ${MODULE}, which takes several minutes the first time`);
	const work = makeTempDirectory('kubernetes-storage-build');
	await copyModule(work);
	await runIn(work, 'go', ['test', '-c', '-vet=off', '-o', `${work}/`, ...packages.map((name) => `${MODULE}/pkg/storage/${name}`)]);
	mkdirSync(folder, { recursive: true });
	for (const name of packages) {
		renameSync(join(work, basename(binaryOf(name))), binaryOf(name));
	}
	removeTempDirectory(work);
	return binaryOf;
}

/** Makes `work` a Go module that depends on an edited copy of MODULE. */
async function copyModule(work: string): Promise<void> {
	for (const file of ['go.mod', 'go.sum']) {
		copyFileSync(join(import.meta.dirname, file), join(work, file));
	}
	const { Dir: original } = JSON.parse(await runIn(work, 'go', ['mod', 'download', '-json', MODULE])) as { readonly Dir: string };
	// The module cache is read-only.
	await runIn(work, 'cp', ['-R', '--no-preserve=mode', original, 'apiserver']);
	await runIn(work, 'go', ['mod', 'edit', `-replace=${MODULE}=./apiserver`]);
	const testServer = join(work, 'apiserver/pkg/storage/etcd3/testserver');
	const parts = readFileSync(join(testServer, 'test_server.go'), 'utf8').split(EMBEDDED_START);
	assert.equal(parts.length, 2, `test_server.go of ${MODULE} must call ${EMBEDDED_START} exactly once`);
	writeFileSync(join(testServer, 'test_server.go'), parts.join(EXTERNAL_START).replace('*embed.Etcd', '*externalServer'));
	copyFileSync(join(import.meta.dirname, 'external_server.go'), join(testServer, 'external_server.go'));
}

async function runIn(cwd: string, command: string, args: readonly string[]): Promise<string> {
	const { code, stdout, stderr } = await run(command, args, { cwd, withinMs: BUILD_MS });
	assert.equal(code, 0, `${command} ${args.join(' ')} failed: ${stdout}${stderr}`);
	return stdout;
}
