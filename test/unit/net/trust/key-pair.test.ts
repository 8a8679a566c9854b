/** OpenSSL accepts a certificate with a key of another type, so each place that loads a pair must check it. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { V3Registry } from '../../../../src/cli/discovery/v3-registry.ts';
import { renew } from '../../../../src/net/tls/authority.ts';
import { TlsMaterial } from '../../../../src/net/tls/tls-material.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { problemOfSource } from '../../../../src/services/migration/source-problems.ts';
import { configOf, peerFlags } from '../../../support/certificates/peer-config.ts';
import { authority, filesOf, leaf, pemOf, type Shape, write } from '../../../support/certificates/shapes.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';
import { quorateCommand } from '../../../support/members/member.ts';
import { run } from '../../../support/processes/run.ts';

const MISMATCH = 'the private key does not match the certificate';
/** Nothing is dialed, because the pair is refused first. */
const ENDPOINT = `unixs://${join(makeTempDirectory('key-pair'), 'absent')}`;
const root = authority(null);
const ECDSA: Pick<Shape, 'chain' | 'anchors'> = { chain: [leaf(root)], anchors: [root] };
const RSA: Pick<Shape, 'chain' | 'anchors'> = {
	chain: [leaf(root, { keys: generateKeyPairSync('rsa', { modulusLength: 2_048 }) })],
	anchors: [root],
};
const MIXED = { ...filesOf(ECDSA), key: filesOf(RSA).key };

async function stderrOf(...argv: readonly string[]): Promise<string> {
	const { command, args } = quorateCommand(argv, 'launcher');
	return (await run(command, args)).stderr;
}

test('trust: key pair: a key of another type is refused at startup', async () => {
	await assert.rejects(TlsMaterial.open(configOf(peerFlags(MIXED)).peerTls, SILENT), {
		reason: 'bad_config',
		message: `--peer-cert-file and --peer-key-file: cannot use ${MIXED.cert}: ${MISMATCH}`,
	});
});

test('trust: key pair: a key of another type is refused in the pair for dialing', async () => {
	const flags = [...peerFlags(filesOf(RSA)), `--peer-client-cert-file=${MIXED.cert}`, `--peer-client-key-file=${MIXED.key}`];
	await assert.rejects(TlsMaterial.open(configOf(flags).peerTls, SILENT), /--peer-client-key-file: .* does not match/);
});

test('trust: key pair: during a change of the key type, the previous pair stays in use until both files have changed', async () => {
	const files = filesOf(RSA);
	const material = await TlsMaterial.open(configOf(peerFlags(files)).peerTls, SILENT);
	const previous = material.current();
	writeFileSync(files.cert, pemOf(ECDSA).cert);
	assert.ok(material.current() === previous && material.status().some(({ isUnusable }) => isUnusable));
	writeFileSync(files.key, pemOf(ECDSA).key);
	assert.ok(material.current() !== previous && !material.status().some(({ isUnusable }) => isUnusable));
});

test('trust: key pair: ctl refuses a key of another type', async () => {
	const stderr = await stderrOf('ctl', `--endpoints=${ENDPOINT}`, `--cert=${MIXED.cert}`, `--key=${MIXED.key}`, 'get', 'key');
	assert.match(stderr, new RegExp(`invalid --cert, --key or --cacert: ${MISMATCH}`));
});

test('trust: key pair: discovery refuses a key of another type', () => {
	const flags = ['--discovery-token=token', '--discovery-endpoints=https://127.0.0.1:1', `--discovery-cert=${MIXED.cert}`];
	const { discovery } = configOf([...flags, `--discovery-key=${MIXED.key}`]);
	assert.throws(() => new V3Registry(discovery), { reason: 'bad_config', message: `--discovery-cert and --discovery-key: ${MISMATCH}` });
});

test('trust: key pair: a migration refuses a key of another type', () => {
	const credentials = { ...pemOf(ECDSA), key: pemOf(RSA).key, user: '', password: '' };
	assert.match(problemOfSource({ endpoints: ['https://127.0.0.1:1'], credentials }) ?? '', new RegExp(MISMATCH));
});

test("trust: key pair: a CA signs nothing with a key that is not the CA's", async () => {
	const directory = makeTempDirectory('key-pair');
	copyFileSync(write(root.pem), join(directory, 'ca.crt'));
	copyFileSync(MIXED.key, join(directory, 'ca.key'));
	await assert.rejects(renew(directory, pemOf(ECDSA).cert), /ca.key is not the key of ca.crt/);
	assert.match(await stderrOf('pki', 'issue', 'client', 'app', `--dir=${directory}`), /ca.key is not the key of ca.crt/);
});
