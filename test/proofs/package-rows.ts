/** The long tests of the packages, the images and the Helm chart. They are part of the table in ../prove-rows.ts. */
import { GO } from '../setup.ts';

export const PACKAGE_ROWS = {
	'lmdb-addon': {
		shows: "random workloads that fragment LMDB's free list fail no commit and lose no record",
		files: ['test/unit/storage/lmdb/addon.test.ts'],
		environment: { SEEDS: '200' },
	},
	packages: {
		shows:
			'the output of npm run package: the archive runs without Node; three members from the image form a cluster as configured in compose.yml and in the StatefulSet; the Debian package passes lintian, and is installed, upgraded and purged beside etcd; two builds are identical',
		files: ['test/packages/*.test.ts'],
		environment: {},
		programs: ['lintian', 'mmdebstrap'].map((program) => ({ program, arguments: ['--version'], package: program })),
	},
	arm64: {
		shows: 'the arm64 archive and npm tarball in packages/ run under QEMU with the patched addon, and lose no write when killed under load',
		files: ['test/proofs/arm64.test.ts'],
		environment: {},
		programs: [
			{ program: 'qemu-aarch64', arguments: ['--version'], package: 'qemu-user' },
			{ program: 'aarch64-linux-gnu-g++', arguments: ['--version'], package: 'g++-aarch64-linux-gnu' },
		],
	},
	'npm-install': {
		shows:
			'with npm 10 and 11, installations from a Git URL (global and into a project) and from the tarball (with and without install scripts) serve a put and a watch',
		files: ['test/proofs/npm-install.test.ts'],
		environment: {},
	},
	'client-package': {
		shows:
			"quorate-client, installed alone, takes less than 2 MB and has no native code; its README's examples run in Node and in Chromium, also with TLS and auth",
		files: ['test/proofs/client-package.test.ts'],
		environment: {},
	},
	'helm-chart': {
		shows:
			'helm lint and a real kube-apiserver accept the chart with each example of values; invalid values are rejected; upgrades keep the certificates',
		files: ['test/helm/chart.test.ts', 'test/helm/values.test.ts'],
		environment: {},
	},
	'helm-pods': {
		shows: 'with one pod down, deleting the namespace or the release ends all pods within two minutes, and an upgrade can repair the pod',
		files: ['test/helm/pods.test.ts'],
		environment: { QUORATE_DIST: '1' },
		inBothPlacements: true,
	},
	kubernetes: {
		shows: "the manual's procedures for the chart and for kubeadm work on kubeadm clusters with real kubelets, and lose no acknowledged write",
		files: ['test/kubernetes/*.test.ts'],
		environment: {},
		programs: [GO],
	},
	'fresh-clone': {
		shows: 'in a fresh clone with only npm installed, both README commands work; reports time to ready and idle memory',
		files: ['test/fresh-clone/fresh-clone.test.ts'],
		environment: {},
	},
} as const;
