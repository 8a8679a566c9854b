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
