/** The trial and `config check` read etcd's configuration in each of its usual forms. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { checkConfig } from '../../../../src/cli/config-check.ts';
import { checkConfiguration } from '../../../../src/cli/trial/configuration.ts';
import { sizeBlockers } from '../../../../src/cli/trial/size-limits.ts';
import { readConfigFile } from '../../../../src/config/file-on-disk.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';
import { LAUNCH_FILES } from '../../../support/from-etcd/launch-files.ts';
import { TestPki } from '../../../support/network/test-pki.ts';

const FILE = join(makeTempDirectory('launch'), 'etcd');
const VALUE = /^(\w+=| +- (?=--))(.*)$/gm;
const SPELLINGS = [
	(text) => text,
	(text) => text.replace(VALUE, '$1"$2"'),
	(text) => text.replace(VALUE, "$1'$2'"),
	(text) => text.replace(VALUE, "$1$2  # the operator's note"),
	(text) => text.replace(/^\w+=/gm, 'export $&'),
	(text) => `\ufeff${text.replaceAll('\n', '\r\n')}`,
	(text) => text.trimEnd(),
];

const check = (argv, environment = {}) => checkConfiguration({ argv, environment });
const pod = (container): string =>
	JSON.stringify({ apiVersion: 'v1', kind: 'Pod', spec: { containers: [{ name: 'log' }, { name: 'etcd', ...container }] } });
const COMPUTED = pod({ command: ['/bin/etcd'], args: ['--name=$(POD)'], env: [{ name: 'POD', valueFrom: {} }] });

function checkText(text: string, environment = {}) {
	writeFileSync(FILE, text);
	return check(['--config-file', FILE], environment);
}

for (const [name, { text, flags }] of Object.entries(LAUNCH_FILES)) {
	test(`trial: configuration: each spelling of ${name}'s file gives the same result as flags, and no blocker`, async () => {
		const expected = await check(flags);
		assert.equal(expected.config.name, 'etcd1');
		for (const spell of SPELLINGS) {
			const { config, blockers, unchecked } = await checkText(spell(text));
			assert.deepEqual({ config, blockers, unchecked }, { config: expected.config, blockers: [], unchecked: expected.unchecked });
			assert.deepEqual(checkConfig(['check', FILE], {}, readConfigFile).config, expected.config);
		}
	});
}

test('trial: configuration: quotes, escapes and references have the meaning that they have in a shell', async () => {
	const values = { 'a#b': 'a#b', '"a #b"': 'a #b', "'$A\\'": '$A\\', '"$A-\\$A"': 'x-$A', 'a\\\nb': 'ab', '"it\'s"': "it's", '"a\\b"': 'a\\b' };
	for (const [raw, value] of Object.entries(values)) {
		assert.equal((await checkText(`A=x\nB=$(date)\nETCD_INITIAL_CLUSTER_TOKEN=${raw}\n`)).config.initialClusterToken, value);
	}
});

test('trial: configuration: an unsupported option is a blocker in every kind of file', async () => {
	for (const text of ['proxy: "on"', 'ETCD_PROXY=on', 'DAEMON_ARGS="--proxy \'on\'"', pod({ env: [{ name: 'ETCD_PROXY', value: 'on' }] })]) {
		assert.match((await checkText(text)).blockers.join(), /"on" is not supported/);
	}
	assert.match((await checkText(pod({ args: ['--nmae=a'] }))).blockers.join(), /unknown flag/);
});

test('trial: configuration: a problem that only exported variables cause is a warning', async () => {
	for (const argv of [[], ['--name=a']]) {
		const { blockers, warnings } = await check(argv, { ETCD_PROXY: 'on' });
		assert.deepEqual(blockers, []);
		assert.match(warnings.join(), /ETCD_PROXY/);
	}
});

test('trial: configuration: an exported ETCD_CONFIG_FILE hides no blocker in the flags', async () => {
	writeFileSync(FILE, 'name: a');
	for (const path of [FILE, '/nonexistent/etcd.yml']) {
		assert.match((await check(['--proxy=on'], { ETCD_CONFIG_FILE: path })).blockers.join(), /"on" is not supported/);
	}
});

test('trial: configuration: exported variables allow a large transaction only if they raise the limit', async () => {
	const sizes = { largest: { bytes: 1, puts: 200 }, usedBytes: 1, quotaBytes: null };
	assert.match(sizeBlockers(sizes, await check([], { ETCD_NAME: 'a' })).join(), /200 puts/);
	assert.deepEqual(sizeBlockers(sizes, await check([], { ETCD_MAX_TXN_OPS: '200' })), []);
	assert.deepEqual(sizeBlockers(sizes, await check(['--name=a'])), []);
});

test('trial: configuration: a flag overrides an exported variable', async () => {
	assert.equal((await check(['--name=a'], { ETCD_NAME: 'b' })).config.name, 'a');
});

test("trial: configuration: the variables of etcd's clients are no blocker", async () => {
	const variables = { ETCD_ENDPOINTS: 'x', ETCD_VERSION: 'v3.5.0', ETCD_CERT_FILE: '/nonexistent/a', ETCD_KEY_FILE: '/nonexistent/b' };
	assert.deepEqual((await check([], variables)).blockers, []);
});

test('trial: configuration: exported TLS files count only beside a variable that no client uses', async () => {
	const variables = { ETCD_CERT_FILE: import.meta.filename, ETCD_KEY_FILE: import.meta.filename, ETCD_CA_FILE: import.meta.filename };
	for (const argv of [[], ['--name=a']]) {
		assert.deepEqual(await check(argv, variables), await check(argv));
	}
	assert.match((await check([], { ...variables, ETCD_NAME: 'a' })).warnings.join(), /TLS files/);
});

test('trial: configuration: a second assignment on a line is refused, and its value is not shown', async () => {
	for (const separator of [' ', ';', '; export ', ' \\\n']) {
		const { blockers, unchecked } = await checkText(`export ETCD_NAME=a${separator}ETCD_ROOT_PASSWORD=secret\n`);
		assert.deepEqual(blockers, []);
		assert.match(unchecked.join(), /line 1: must be NAME=value, with matching quotes and one variable per line$/);
	}
});

test('trial: configuration: an exported variable supplies what Kubernetes would compute', async () => {
	assert.equal((await checkText(COMPUTED, { POD: 'etcd-0' })).config.name, 'etcd-0');
});

test('trial: configuration: what cannot be known on this machine is not checked', async () => {
	const cases = [
		[LAUNCH_FILES.kubeadm.text, /client port's TLS files.*peer port's TLS files/],
		['ETCD_CONFIG_FILE=/nonexistent/etcd.yml', /cannot be read/],
		['\nETCD_NAME=$(hostname)', /line 2: ETCD_NAME depends on/],
		[`A=x\n${'A=$A$A\n'.repeat(60)}ETCD_NAME=$A`, /line 62/],
		['ETCD_NAME="a', /line 1: must be NAME=value/],
		['. /etc/profile\nETCD_NAME=a', /line 1: must be NAME=value/],
		['[Service]\nExecStart=/usr/bin/etcd', /is a systemd unit/],
		[pod({ command: ['sh', '-c', 'etcd'] }), /must run etcd directly/],
		['apiVersion: v1\nkind: Pod\nspec: { containers: [{ name: web, args: [--port=80] }] }', /another program/],
		['apiVersion: apps/v1\nkind: StatefulSet', /manifest of a Pod/],
		[COMPUTED, /unknown here: POD/],
	];
	for (const [text, expected] of cases) {
		const { blockers, unchecked } = await checkText(text);
		assert.deepEqual(blockers, []);
		assert.match(unchecked.join(), expected);
	}
});

test("trial: configuration: a certificate for another address is a blocker only on the member's own machine", async () => {
	const pki = await TestPki.make();
	const { cert, key } = await pki.issue('peer', { hosts: ['192.0.2.2'] });
	const flags = [`--peer-cert-file=${cert}`, `--peer-key-file=${key}`, `--peer-trusted-ca-file=${pki.ca}`, '--listen-peer-urls=https://0.0.0.0:2380'];
	const blockersAt = async (host) => (await check([...flags, `--initial-advertise-peer-urls=https://${host}:2380`])).blockers.length;
	assert.deepEqual([await blockersAt('127.0.0.1'), await blockersAt('203.0.113.77')], [1, 0]);
});

test('cli: config check: a file is read only once, because it may be a pipe', () => {
	const texts = ['name: piped'];
	assert.equal(checkConfig(['check', '/dev/stdin'], {}, () => ({ ok: true, text: texts.pop() ?? '' })).config.name, 'piped');
});

const MEMBERS = 'm1=http://localhost:2380,m2=http://192.0.2.2:2380';
const HTTPS = 'ETCD_LISTEN_CLIENT_URLS=https://127.0.0.1:2379\nETCD_ADVERTISE_CLIENT_URLS=https://127.0.0.1:2379\n';
const configCheck = (text: string, environment = {}) => checkConfig(['check', 'f'], environment, () => ({ ok: true, text }));

test('trial: configuration: both commands report the kind of each file, and how many options it sets', async () => {
	const cases = [
		['name: a\nwal-dir:\nmax-wals: 5', 'yaml', 2, /^# f was read as a YAML configuration file, and sets 2 options\.$/m],
		['ETCD_NAME=a\nETCD_DEBUG=\nA=b\nDAEMON_ARGS=--max-wals 5', 'environment', 2, /^# f was read as an environment file, and sets 2 options\./m],
		[pod({ args: ['--name', 'a'] }), 'manifest', 1, /^# f was read as a pod manifest, and sets 1 option\./m],
	];
	for (const [text, kind, options, comment] of cases) {
		const { files, isComplete, unchecked } = await checkText(text);
		assert.deepEqual({ files, isComplete, unchecked }, { files: [{ path: FILE, kind, options, inherited: [] }], isComplete: true, unchecked: [] });
		assert.match(configCheck(text).text, comment);
		assert.deepEqual(configCheck(text).warnings, []);
	}
});

test("cli: config check: an exported variable is not counted as the file's", () => {
	const { text } = configCheck('ETCD_NAME=a', { ETCD_NAME: 'b', ETCD_DEBUG: 'true' });
	assert.match(text, /sets 1 option\. Exported variables were added: ETCD_DEBUG\./);
});

test('trial: configuration: a file without options, or with flags that were not read, is not checked', async () => {
	const cases = [
		...['', '# name: a', '{}', 'export ETCDCTL_API=3', 'name = "a"', pod({})].map((text) => [text, /sets no option/]),
		['OPTIONS="--name m1 --proxy on"', /sets no option.*the flags in OPTIONS/],
		['ETCD_NAME=a\nETCD_OPTS=--proxy on\nMORE="--name $(hostname)"', /the flags in ETCD_OPTS.*the flags in MORE/],
		['ETCD_NAME=a etcd --proxy on', /the flags in ETCD_NAME/],
		['ETCD_ENDPOINTS=a:2379\nETCD_TRUSTED_CA_FILE=/nonexistent/ca', /may be a client's file/],
	];
	for (const [text, expected] of cases) {
		const { blockers, unchecked, isComplete } = await checkText(text);
		assert.deepEqual({ blockers, isComplete }, { blockers: [], isComplete: false });
		assert.match(unchecked.join(), expected);
		assert.match(configCheck(text).warnings.join(), expected);
	}
	assert.deepEqual((await checkText('MORE="--name a"\nDAEMON_ARGS="$MORE --debug"')).unchecked, []);
});

test('trial: configuration: a file of another kind is not checked', async () => {
	const texts = [
		'version: "3"\nservices:\n  etcd:\n    image: etcd',
		'name: project\nservices: {}',
		'replicaCount: 3\nimage: {}\nmetrics:\n  enabled: true',
		'#!/bin/sh\nexec etcd --name a',
		'{"endpoints": ["a:2379"]}',
		'[[servers]]\nhost = "a"',
		'- hosts: all',
		'\u0001\u0002\u0003',
	];
	for (const text of texts) {
		const { blockers, unchecked } = await checkText(text);
		assert.deepEqual(blockers, []);
		assert.match(unchecked.join(), /is not recognized as etcd's YAML file/);
		assert.equal(configCheck(text).exitCode, 1);
	}
});

test("trial: configuration: a mistake in etcd's YAML file is a blocker", async () => {
	const cases = { 'nmae: b': /unknown key "nmae"/, 'snapshot-count: many': /"many"/, 'log-level: "info': /invalid YAML/ };
	for (const [line, expected] of Object.entries(cases)) {
		assert.match((await checkText(`name: a\ndata-dir: b\n${line}`)).blockers.join(), expected);
	}
});

test("trial: configuration: etcd's YAML file is recognized although half of its keys are unknown", async () => {
	for (const text of ['name: a\ndata_dir: b', 'wal-dir: a\ncolor: red\nsize: 1']) {
		assert.match((await checkText(text)).blockers.join(), /unknown key/);
	}
});

test('trial: configuration: inner quotes are removed as by a shell, and are not checked if systemd could read the line', async () => {
	const cases = [
		['ETCD_NAME=a"b"', 'ab', 'ETCD_NAME'],
		["ETCD_NAME=a\nA=it's\nETCD_NAME=b\nB=it's", 'a', 'A'],
		['export ETCD_NAME=a"b"', 'ab'],
		['B=b\nETCD_NAME=a"$B"', 'ab'],
		['B=a"b c"\nexport ETCD_NAME="$B"', 'ab c'],
		['DAEMON_ARGS=--name="a"', 'a'],
	];
	for (const [text, name, ambiguous] of cases) {
		const { config, unchecked } = await checkText(text);
		assert.deepEqual([config.name, /the quotes inside (\w+)/.exec(unchecked.join())?.[1]], [name, ambiguous], text);
	}
});

test('trial: configuration: unquoted JSON keeps its quotes, as under systemd', async () => {
	assert.deepEqual(
		(await checkText('ETCD_ENABLE_LOG_ROTATION=true\nETCD_LOG_OUTPUTS=a.log\nETCD_LOG_ROTATION_CONFIG_JSON={"maxsize": 100}')).blockers,
		[],
	);
});

test('trial: configuration: an environment file that lacks what its unit may supply is not checked', async () => {
	for (const text of [HTTPS, 'ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:2379\n']) {
		const { blockers, unchecked, config } = await checkText(`${text}ETCD_MAX_TXN_OPS=200`);
		assert.deepEqual([blockers, config.maxTxnOps], [[], 200]);
		assert.match(unchecked.join(), /unit passes flags too, append them/);
		assert.match(configCheck(text).line, /unit passes flags too, append them/);
	}
});

test('trial: configuration: an error that no unit could resolve remains a blocker, as does any error once flags are appended', async () => {
	assert.match((await checkText(`${HTTPS}ETCD_CIPHER_SUITES=none`)).blockers.join(), /unexpected TLS cipher suite/);
	writeFileSync(FILE, HTTPS);
	assert.match((await check(['--config-file', FILE, '--name=a'])).blockers.join(), /must be provided/);
});

test('cli: config check: a malformed member list is an error, unless the member has data', () => {
	const directory = makeTempDirectory('launch');
	const list = MEMBERS.replace('m2=http://', 'm2=');
	const texts = [`ETCD_NAME=m1\nETCD_DATA_DIR=${directory}\nETCD_INITIAL_CLUSTER=${list}`, `data-dir: ${directory}\ninitial-cluster: ${list}`];
	assert.deepEqual(
		texts.map((text) => configCheck(text).exitCode),
		[1, 1],
	);
	writeFileSync(join(directory, 'member.json'), '');
	for (const { text, warnings } of texts.map((each) => configCheck(each))) {
		assert.ok(text.includes(`\ninitial-cluster: "${list}" #`));
		assert.match(warnings.join(), /the data directory already has data/);
	}
});

test("cli: config check: a member list without the member's name is printed as given, with a warning that assumes no data", async () => {
	const file = `ETCD_DATA_DIR=${makeTempDirectory('launch')}\nETCD_INITIAL_CLUSTER=${MEMBERS}`;
	const { text, warnings } = configCheck(file);
	assert.ok(text.includes(`\ninitial-cluster: "${MEMBERS}" # ETCD_INITIAL_CLUSTER`));
	for (const output of [text, warnings.join(), (await checkText(file)).warnings.join()]) {
		assert.match(output, /ignored only by a member that already has data.*must list this member's name/);
	}
});

test('cli: config check: a value that replaces an empty one is labelled as the default', () => {
	assert.match(configCheck('data-dir: ""').text, /^data-dir: "default.quorate" +# default$/m);
});
