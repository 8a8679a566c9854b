/** Installs the programs of a node, and builds the images that it would pull. Everything is cached in the temporary directory. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, globSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { installCoreDns, installHelm, installKubectl, installKubernetes } from '../runner/setup.ts';
import { buildEtcd, buildEtcdctl, buildRestoreTool } from '../support/from-etcd/etcd-from-go.ts';
import { LAST_RELEASE } from '../support/members/releases.ts';

export const ROOT = fileURLToPath(new URL('../../', import.meta.url));
export const PAUSE_IMAGE = 'registry.k8s.io/pause:3.10.1';
export const DNS_IMAGE = 'registry.k8s.io/coredns/coredns:v1.12.1';
/** Clusters are created with the first version, and upgraded to the second. The images of both have the same programs. */
export const VERSIONS = ['v1.34.2', 'v1.34.3'] as const;
/** The release of etcd in each image. The page on kubeadm names the tag of 3.6. */
const ETCD_IMAGES = { '3.5.37-0': '3.5.37', '3.6.5-0': '3.6.18' };
const DEBIAN_PACKAGES = [
	'containerd runc libseccomp2 containernetworking-plugins',
	'conntrack libnetfilter-conntrack3 libnfnetlink0 libmnl0',
	'iptables libip4tc2 libip6tc2 libxtables12 libnftnl11',
].join(' ');
/** `kubeadm upgrade` runs `/pause -v` as a health check. */
const PAUSE_SOURCE =
	'#include <signal.h>\n#include <unistd.h>\nint main(int argc, char **argv) { signal(SIGTERM, _exit); while (argc == 1) pause(); }';
/** Until the next release, this checkout has the last release's version. The last release gets another one, so that the images' tags differ. */
export const RELEASED_TAG = '0.0.1';
const RENUMBER = `sed -i -E 's/^(\\s*"version": "|version: "?|appVersion: "?|export const QUORATE_VERSION = .)[0-9.]+/\\1${RELEASED_TAG}/' package.json src/base/version.ts config/helm/*/Chart.yaml
	git -c user.name=test -c user.email=test@localhost commit -qam renumber`;

export interface Programs {
	/** The unpacked Debian packages. They are not installed, so no service starts on the machine. */
	readonly packages: string;
	readonly path: string;
	/** The archives of images. */
	readonly images: Readonly<Record<'pause' | 'dns' | 'controlPlane' | 'etcd' | 'quorate' | 'dropIn' | 'released', readonly string[]>>;
	/** The chart of the last release. */
	readonly releasedChart: string;
}

export async function installPrograms(): Promise<Programs> {
	const kubernetes = dirname(installKubernetes());
	const tools = { etcdctl: await buildEtcdctl(), etcdutl: await buildRestoreTool(ETCD_IMAGES['3.6.5-0']) };
	const own = cached(`tools-${digestOf(PAUSE_SOURCE + readFileSync(join(import.meta.dirname, 'writer.go')))}`, (folder) => {
		shell('gcc -static -Os -o pause -x c - <<< "$0"', folder, PAUSE_SOURCE);
		shell('go build -o "$0/writer" ../../kubernetes/writer.go', join(ROOT, 'test/proofs/streams'), folder);
		for (const [name, program] of Object.entries(tools)) {
			symlinkSync(program, join(folder, name));
		}
	});
	const etcd: string[] = [];
	for (const [tag, version] of Object.entries(ETCD_IMAGES)) {
		etcd.push(imageOf(await buildEtcd(version), [`registry.k8s.io/etcd:${tag}`]));
	}
	const controlPlane = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'].map((name) =>
		imageOf(
			join(kubernetes, name),
			VERSIONS.map((version) => `registry.k8s.io/${name}:${version}`),
		),
	);
	const [current, released] = [packageCommit('HEAD'), packageCommit(LAST_RELEASE, RENUMBER)];
	return {
		packages: cached(`debian-${digestOf(DEBIAN_PACKAGES)}`, (folder) =>
			shell(`apt-get download ${DEBIAN_PACKAGES}; for file in *.deb; do dpkg-deb -x $file .; done; rm *.deb`, folder),
		),
		path: [own, kubernetes, dirname(installKubectl()), dirname(installHelm()), '/usr/sbin:/usr/bin:/sbin:/bin'].join(':'),
		images: {
			pause: [imageOf(join(own, 'pause'), [PAUSE_IMAGE])],
			dns: [imageOf(installCoreDns(), [DNS_IMAGE])],
			controlPlane,
			etcd,
			quorate: globSync(join(current, 'quorate-[0-9]*.tar')),
			dropIn: globSync(join(current, 'quorate-etcd-*.tar')),
			released: globSync(join(released, 'quorate-[0-9]*.tar')),
		},
		releasedChart: join(released, 'chart'),
	};
}

/** Builds the images of a commit with that commit's own `npm run package`, which accepts only the dependencies that the commit pins. */
function packageCommit(commit: string, preparation = ''): string {
	const sources = shell('git rev-parse "$0:src" "$0:workers" "$0:package.json"', ROOT, commit);
	return cached(`images-${digestOf(sources + preparation)}`, (folder) => {
		const script = `git clone -q --shared "$0" clone; cd clone; git checkout -q $(git -C "$0" rev-parse ${commit})
			${preparation}
			npm ci --ignore-scripts
			npm run package -- --arch ${process.arch} --only image
			mv packages/*.tar ..; mv config/helm/quorate ../chart; cd ..; rm -rf clone`;
		shell(script, folder, ROOT);
	});
}

/** Returns an image archive whose entry point is the program. It has the program's shared libraries and the ELF loader. */
function imageOf(program: string, tags: readonly string[]): string {
	const image = cached(`image-${digestOf([program, ...tags].join())}`, (folder) => {
		const script = `mkdir -p root/{tmp,usr/local/bin,lib64,lib/$(uname -m)-linux-gnu}; cp -L "$0" root/usr/local/bin; ln -s usr/local/bin/$(basename "$0") root
			for library in $({ ldd "$0"; ldd /bin/true; } | grep -o '/[^ ]*'); do
				case $library in */ld-linux*) cp -L --parents $library root;; *) cp -L $library root/lib/*-linux-gnu;; esac
			done
			tar -cf layer.tar -C root .; sha256sum layer.tar | cut -c1-64`;
		const rootfs = { type: 'layers', diff_ids: [`sha256:${shell(script, folder, program)}`] };
		const config = { Env: ['PATH=/usr/local/bin'], Entrypoint: [program.replace(/.*\//, '/usr/local/bin/')] };
		const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
		writeFileSync(join(folder, 'config.json'), JSON.stringify({ architecture, os: 'linux', config, rootfs }));
		writeFileSync(join(folder, 'manifest.json'), JSON.stringify([{ Config: 'config.json', RepoTags: tags, Layers: ['layer.tar'] }]));
		shell('tar --remove-files -cf image.tar layer.tar *.json; rm -r root', folder);
	});
	return join(image, 'image.tar');
}

function cached(name: string, make: (folder: string) => void): string {
	const folder = join(tmpdir(), `quorate-kubernetes-${name}`);
	if (!existsSync(folder)) {
		console.log(`progress: preparing ${name}`);
		rmSync(`${folder}.new`, { recursive: true, force: true });
		mkdirSync(`${folder}.new`);
		make(`${folder}.new`);
		renameSync(`${folder}.new`, folder);
	}
	return folder;
}

function shell(script: string, cwd: string, argument = 'bash'): string {
	try {
		return execFileSync('bash', ['-ec', script, argument], { cwd, encoding: 'utf8', stdio: 'pipe' }).trim();
	} catch (error) {
		return assert.fail(`${script}\n${error.stdout}${error.stderr}`);
	}
}

function digestOf(content: string): string {
	return createHash('sha256').update(content).digest('hex').slice(0, 12);
}
