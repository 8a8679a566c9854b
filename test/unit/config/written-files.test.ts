/** Tests configuration files as various editors save them: each is equivalent to the clean file, or is rejected with the cause. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeTextFile } from '../../../src/base/text-encoding.ts';
import { type Loaded, loadConfig } from '../../../src/config/load.ts';

const CLEAN = `# Größe und Ort
name: m1
heartbeat-interval: 200
strict-reconfig-check: true
pre-vote: false
initial-cluster: m1=http://localhost:2380
peer-transport-security:
  auto-tls: true
quota-backend-bytes: 8589934592
`;

function load(bytes: Uint8Array): Loaded {
	return loadConfig(['--config-file', 'f.yml'], {}, () => decodeTextFile(bytes));
}

function utf16be(text: string): Buffer {
	return Buffer.from(text, 'utf16le').swap16();
}

const AS_SAVED: Readonly<Record<string, Uint8Array>> = {
	'with a byte order mark': Buffer.from(`\uFEFF${CLEAN}`),
	'with CRLF': Buffer.from(CLEAN.replaceAll('\n', '\r\n')),
	'in UTF-16LE with a BOM': Buffer.from(`\uFEFF${CLEAN}`, 'utf16le'),
	'in UTF-16BE with a BOM': utf16be(`\uFEFF${CLEAN}`),
	'with blank lines and trailing spaces': Buffer.from(`\n\n${CLEAN.replaceAll('\n', '  \n\n')}`),
	'with tabs before comments': Buffer.from(CLEAN.replace('200', '200\t# ms')),
	'without a final newline': Buffer.from(CLEAN.trimEnd()),
	'with quotes': Buffer.from(CLEAN.replace('m1\n', '"m1"\n').replace('200', "'200'").replaceAll('true', '"true"')),
	'with uppercase booleans': Buffer.from(CLEAN.replaceAll('true', 'TRUE').replace('false', 'False')),
	"with YAML 1.1's booleans": Buffer.from(CLEAN.replace('true', 'yes').replace('true', 'On').replace('false', 'off')),
	"with YAML 1.1's numbers": Buffer.from(CLEAN.replace('8589934592', '8_589_934_592')),
	'with a trailing comma in initial-cluster': Buffer.from(CLEAN.replace('localhost:2380', 'localhost:2380,')),
	'with a leading comma in initial-cluster': Buffer.from(CLEAN.replace('m1=http://localhost:2380', '",m1=http://localhost:2380"')),
	'with an uppercase scheme': Buffer.from(CLEAN.replace('http:', 'HTTP:')),
};

for (const [how, bytes] of Object.entries(AS_SAVED)) {
	test(`config: written files: a file ${how} is equivalent`, () => {
		const [clean, saved] = [load(Buffer.from(CLEAN)), load(bytes)];
		assert.ok(clean.kind === 'serve' && clean.config.strictReconfigCheck && clean.config.peerTls.isSelfSigned && !clean.config.preVote);
		assert.ok(saved.kind === 'serve', saved.kind === 'error' ? saved.line : saved.kind);
		assert.deepEqual(saved.config, clean.config);
		assert.deepEqual(saved.warnings, []);
	});
}

function errorOf(bytes: Uint8Array): string {
	const loaded = load(bytes);
	assert.equal(loaded.kind, 'error');
	return loaded.kind === 'error' ? loaded.line : '';
}

test('config: written files: a legacy code page is rejected with the line number', () => {
	assert.match(errorOf(Buffer.from(`name: m1\n${CLEAN}`, 'latin1')), /f\.yml" cannot be read: it is not valid UTF-8 .*line 2\); save it as UTF-8/);
});

test('config: written files: UTF-16 without a BOM is rejected with the cause', () => {
	const ascii = 'name: m1\n';
	for (const bytes of [Buffer.from(ascii, 'utf16le'), utf16be(ascii), Buffer.from(CLEAN, 'utf16le')]) {
		assert.match(errorOf(bytes), /f\.yml" cannot be read: .*UTF-16 without a byte order mark.*; save it as UTF-8/);
	}
});

test('config: written files: a tab used for indentation is rejected with the line number', () => {
	assert.match(errorOf(Buffer.from(CLEAN.replace('  auto-tls', '\tauto-tls'))), /invalid YAML: .*[Tt]ab.* \(at line 8, column \d+\)/);
});

test('config: written files: the last of duplicate keys wins, with a warning', () => {
	const loaded = load(Buffer.from(`${CLEAN}name: m0\nname: m1\n`));
	assert.ok(loaded.kind === 'serve');
	assert.equal(loaded.config.name, 'm1');
	assert.deepEqual(loaded.warnings, [
		'--config-file f.yml: duplicate key "name" on line 10: the last value is used',
		'--config-file f.yml: duplicate key "name" on line 11: the last value is used',
	]);
});

test('config: written files: merge keys are read', () => {
	const loaded = load(Buffer.from('client-transport-security: &same\n  auto-tls: true\npeer-transport-security:\n  <<: *same\n'));
	assert.ok(loaded.kind === 'serve' && loaded.config.peerTls.isSelfSigned, JSON.stringify(loaded));
});

test('config: written variables: a trailing carriage return is not part of the value', () => {
	const loaded = loadConfig([], { ETCD_NAME: 'm1\r', ETCD_HEARTBEAT_INTERVAL: '50\r' }, () => ({ ok: false, problem: 'none' }));
	assert.ok(loaded.kind === 'serve');
	assert.deepEqual([loaded.config.name, loaded.config.heartbeatInterval], ['m1', 50]);
});

test('config: written variables: quotes that are part of a value are shown', () => {
	const refused = (variables: Readonly<Record<string, string>>): string => {
		const loaded = loadConfig([], variables, () => ({ ok: false, problem: 'none' }));
		return loaded.kind === 'error' ? loaded.line : loaded.kind;
	};
	assert.match(
		refused({ ETCD_NAME: '"default"', ETCD_INITIAL_CLUSTER: 'default=http://localhost:2380' }),
		/must list this member's name \("\\"default\\""\)/,
	);
	assert.match(refused({ ETCD_HEARTBEAT_INTERVAL: '"50"' }), /the quotes are part of the value/);
});

test('config: written files: an anchor may be used 150 times', () => {
	assert.equal(load(Buffer.from(`name: &a m1\n${'name: *a\n'.repeat(150)}`)).kind, 'serve');
});

test('config: written files: undefined, circular or excessive aliases are configuration errors', () => {
	for (const text of ['cors: *.example.com', 'name: &a [*a]', `name: &a m1\n${'name: *a\n'.repeat(1_500)}`]) {
		assert.match(errorOf(Buffer.from(text)), /f\.yml: invalid YAML: .*(alias|circular)/);
	}
});
