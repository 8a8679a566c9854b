/** A member's settings as Debian, Kubespray and kubeadm write them, each with the equivalent flags. The TLS files do not exist. */

type Options = Readonly<Record<string, string>>;

function addresses(scheme: string): Options {
	return {
		name: 'etcd1',
		'data-dir': '/nonexistent/lib/etcd',
		'advertise-client-urls': `${scheme}://192.0.2.1:2379`,
		'listen-client-urls': `${scheme}://192.0.2.1:2379,${scheme}://127.0.0.1:2379`,
		'initial-advertise-peer-urls': `${scheme}://192.0.2.1:2380`,
		'listen-peer-urls': `${scheme}://192.0.2.1:2380`,
		'initial-cluster': [1, 2, 3].map((i) => `etcd${i}=${scheme}://192.0.2.${i}:2380`).join(),
	};
}

function tls(prefix: string, name: string): Options {
	return {
		[`${prefix}trusted-ca-file`]: '/nonexistent/ca.crt',
		[`${prefix}cert-file`]: `/nonexistent/${name}.crt`,
		[`${prefix}key-file`]: `/nonexistent/${name}.key`,
		// Ansible writes booleans as Python does.
		[`${prefix}client-cert-auth`]: name === 'member' ? 'True' : 'true',
	};
}

const flagsOf = (options: Options): string[] => Object.entries(options).map(([name, value]) => `--${name}=${value}`);
const linesOf = (options: Options): string =>
	Object.entries(options)
		.map(([name, value]) => `ETCD_${name.toUpperCase().replaceAll('-', '_')}=${value}\n`)
		.join('');

const KUBESPRAY = {
	...addresses('https'),
	'initial-cluster-state': 'existing',
	'initial-cluster-token': 'k8s_etcd',
	metrics: 'basic',
	'election-timeout': '5000',
	'heartbeat-interval': '250',
	proxy: 'off',
	'auto-compaction-retention': '8',
	'snapshot-count': '100000',
	...tls('', 'member'),
	...tls('peer-', 'member'),
};
const KUBEADM = flagsOf({
	...addresses('https'),
	'experimental-initial-corrupt-check': 'true',
	'experimental-watch-progress-notify-interval': '5s',
	'listen-metrics-urls': 'http://127.0.0.1:2381',
	'snapshot-count': '10000',
	...tls('', 'server'),
	...tls('peer-', 'peer'),
});

export const LAUNCH_FILES = {
	Debian: {
		flags: [...flagsOf(addresses('http')), '--max-txn-ops=256'],
		text: `## etcd(1) daemon options\n# ETCD_NAME="hostname"\n\n${linesOf(addresses('http'))}DAEMON_ARGS=--max-txn-ops 256\n`,
	},
	Kubespray: { flags: flagsOf(KUBESPRAY), text: `${linesOf(KUBESPRAY)}\n# CLI settings\nETCDCTL_ENDPOINTS=https://127.0.0.1:2379\n` },
	kubeadm: {
		flags: KUBEADM,
		text: `apiVersion: v1
kind: Pod
metadata:
  creationTimestamp: null
  name: etcd
  namespace: kube-system
spec:
  containers:
  - command:
    - etcd
${KUBEADM.map((flag) => `    - ${flag}`).join('\n')}
    image: registry.k8s.io/etcd:3.5.15-0
    name: etcd
  hostNetwork: true
status: {}
`,
	},
};
