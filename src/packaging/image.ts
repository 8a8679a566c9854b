/**
 * Builds quorate-VERSION-linux-ARCH.oci.tar, a non-root container image without a shell. It contains only the program, Node, and the Debian libraries
 * that Node needs. The archive has index.json for Podman, and manifest.json for Docker versions that need it.
 * quorate-etcd-VERSION-linux-ARCH.oci.tar, the drop-in replacement for etcd's image, has the same layers and one more.
 */
import { createHash } from 'node:crypto';
import { copyFileSync, cpSync, lstatSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DROP_IN_CONFIG, DROP_IN_REPOSITORY, dropInTag, makeEtcdNames } from './drop-in.ts';
import { fetchLibraries } from './libraries.ts';
import { DEBIAN_ARCHITECTURES, type PackageOptions, type Release } from './program.ts';
import { compress, makeTar } from './tools.ts';

const SECOND = 1_000_000_000;
/** The conventional UID of non-root images. */
const USER = 65_532;
const DATA = './var/lib/quorate';
const LAYOUT = 'application/vnd.oci.image';

/** The image sets no options in the environment, because they would conflict with the same options passed as flags. */
const STANDARD_CONFIG = {
	User: `${USER}:${USER}`,
	Env: ['PATH=/usr/bin', 'container=oci'],
	Entrypoint: ['/usr/bin/quorate'],
	WorkingDir: '/var/lib/quorate',
	Volumes: { '/var/lib/quorate': {} },
	Healthcheck: {
		Test: ['CMD', '/usr/bin/quorate', 'ctl', 'endpoint', 'health'],
		Interval: 30 * SECOND,
		Timeout: 10 * SECOND,
		StartPeriod: 60 * SECOND,
		Retries: 3,
	},
};

interface Image {
	/** The prefix of the file name. */
	readonly name: string;
	readonly repository: string;
	readonly tag: string;
	readonly layers: readonly Layer[];
	/** The defaults for containers, as in the `config` field of an OCI image configuration. */
	readonly config: object;
}

interface Layer {
	readonly file: string;
	readonly digest: string;
	readonly size: number;
	/** The digest of the uncompressed tar. */
	readonly diffId: string;
	readonly comment: string;
}

export function buildImage(options: PackageOptions): void {
	const { release, architecture, program, checkout, work } = options;
	const system = join(work, 'system');
	makeSystem(system, architecture);
	const own = join(work, 'own');
	cpSync(join(checkout, 'src/packaging/debian/usr'), join(own, 'usr'), { recursive: true });
	cpSync(program, join(own, 'usr/lib/quorate'), { recursive: true });
	const names = join(work, 'names');
	makeEtcdNames(names);
	const { version, seconds } = release;
	const shared = [makeLayer(system, { comment: 'Debian libraries', seconds }), makeLayer(own, { comment: `quorate ${version}`, seconds })];
	writeImage({ name: 'quorate', repository: 'quorate', tag: version, layers: shared, config: STANDARD_CONFIG }, options);
	const layers = [...shared, makeLayer(names, { comment: "etcd's command names", seconds })];
	writeImage({ name: 'quorate-etcd', repository: DROP_IN_REPOSITORY, tag: dropInTag(version), layers, config: DROP_IN_CONFIG }, options);
}

function writeImage(image: Image, { release, architecture, work, output }: PackageOptions): void {
	const { name, repository, tag, layers } = image;
	const directory = join(work, `${name}.oci`);
	const blobs = join(directory, 'blobs/sha256');
	mkdirSync(blobs, { recursive: true });
	const path = ({ digest }: { readonly digest: string }): string => `blobs/${digest.replace(':', '/')}`;
	for (const layer of layers) {
		copyFileSync(layer.file, join(directory, path(layer)));
	}
	const config = writeBlob(blobs, configOf(image, release, DEBIAN_ARCHITECTURES[architecture]));
	const manifest = writeBlob(blobs, {
		schemaVersion: 2,
		mediaType: `${LAYOUT}.manifest.v1+json`,
		config: { mediaType: `${LAYOUT}.config.v1+json`, ...config },
		layers: layers.map(({ digest, size }) => ({ mediaType: `${LAYOUT}.layer.v1.tar+gzip`, digest, size })),
	});
	const reference = `${repository}:${tag}`;
	const fullReference = repository.includes('/') ? reference : `docker.io/library/${reference}`;
	writeJson(join(directory, 'oci-layout'), { imageLayoutVersion: '1.0.0' });
	writeJson(join(directory, 'index.json'), {
		schemaVersion: 2,
		mediaType: `${LAYOUT}.index.v1+json`,
		manifests: [
			{
				mediaType: `${LAYOUT}.manifest.v1+json`,
				...manifest,
				platform: { architecture: DEBIAN_ARCHITECTURES[architecture], os: 'linux' },
				annotations: { 'org.opencontainers.image.ref.name': tag, 'io.containerd.image.name': fullReference },
			},
		],
	});
	writeJson(join(directory, 'manifest.json'), [{ Config: path(config), RepoTags: [reference], Layers: layers.map(path) }]);
	makeTar({ directory, file: join(output, `${name}-${release.version}-linux-${architecture}.oci.tar`), seconds: release.seconds });
}

/** Creates a minimal root file system with one unprivileged user. */
function makeSystem(directory: string, architecture: PackageOptions['architecture']): void {
	fetchLibraries(directory, architecture);
	for (const path of ['etc', 'tmp', DATA]) {
		mkdirSync(join(directory, path), { recursive: true });
	}
	writeFileSync(
		join(directory, 'etc/passwd'),
		`root:x:0:0:root:/root:/sbin/nologin\nquorate:x:${USER}:${USER}:quorate:/var/lib/quorate:/sbin/nologin\n`,
	);
	writeFileSync(join(directory, 'etc/group'), `root:x:0:\nquorate:x:${USER}:\n`);
	writeFileSync(join(directory, 'etc/nsswitch.conf'), 'hosts: files dns\n');
}

/** The unprivileged user can write only to the data directory and /tmp. */
function makeLayer(directory: string, { comment, seconds }: { readonly comment: string; readonly seconds: number }): Layer {
	const tar = `${directory}.tar`;
	makeTar({ directory, file: tar, seconds, owners: { [DATA]: { id: USER, mode: '0700' }, './tmp': { id: 0, mode: '1777' } } });
	const diffId = digestOf(tar);
	const file = compress(tar);
	return { file, digest: digestOf(file), size: lstatSync(file).size, diffId, comment };
}

function configOf({ layers, config }: Image, { version, description, seconds }: Release, architecture: string): unknown {
	const created = new Date(seconds * 1_000).toISOString();
	return {
		created,
		architecture,
		os: 'linux',
		config: {
			...config,
			ExposedPorts: { '2379/tcp': {}, '2380/tcp': {} },
			StopSignal: 'SIGTERM',
			Labels: {
				'org.opencontainers.image.title': 'quorate',
				'org.opencontainers.image.description': description,
				'org.opencontainers.image.version': version,
				'org.opencontainers.image.licenses': 'Apache-2.0',
			},
		},
		rootfs: { type: 'layers', diff_ids: layers.map(({ diffId }) => diffId) },
		history: layers.map(({ comment }) => ({ created, created_by: 'npm run package', comment })),
	};
}

function writeBlob(blobs: string, value: unknown): { readonly digest: string; readonly size: number } {
	const text = JSON.stringify(value);
	const checksum = createHash('sha256').update(text).digest('hex');
	writeFileSync(join(blobs, checksum), text);
	return { digest: `sha256:${checksum}`, size: Buffer.byteLength(text) };
}

function writeJson(file: string, value: unknown): void {
	writeFileSync(file, JSON.stringify(value));
}

function digestOf(file: string): string {
	return `sha256:${createHash('sha256').update(readFileSync(file)).digest('hex')}`;
}
