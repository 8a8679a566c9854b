/** OpenSSL accepts a certificate with a key of another type, so a member and a CA must check their pairs. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { renew } from '../../../../src/net/tls/authority.ts';
import { TlsMaterial } from '../../../../src/net/tls/tls-material.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { configOf, peerFlags } from '../../../support/certificates/peer-config.ts';
import { authority, filesOf, leaf, pemOf, type Shape, write } from '../../../support/certificates/shapes.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';
import { quorateCommand } from '../../../support/members/member.ts';
import { run } from '../../../support/processes/run.ts';

const MISMATCH = 'the private key does not match the certificate';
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

async function logOfStart(flags: readonly string[]): Promise<string> {
	const lines: string[] = [];
	const log = (level, message, fields) => lines.push(`${level} ${message} ${JSON.stringify(fields)}`);
	await TlsMaterial.open(configOf(flags).peerTls, { ...SILENT, log });
	return lines.join('\n');
}

test('trust: key pair: a key of another type is logged at startup, and does not prevent it', async () => {
	assert.match(await logOfStart(peerFlags(MIXED)), new RegExp(`^error ${MISMATCH}.*--peer-key-file`));
});

test('trust: key pair: a key of another type is logged in the pair for dialing', async () => {
	const flags = [...peerFlags(filesOf(RSA)), `--peer-client-cert-file=${MIXED.cert}`, `--peer-client-key-file=${MIXED.key}`];
	assert.match(await logOfStart(flags), new RegExp(`^error ${MISMATCH}.*--peer-client-key-file`));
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

test("trust: key pair: a CA signs nothing with a key that is not the CA's", async () => {
	const directory = makeTempDirectory('key-pair');
	copyFileSync(write(root.pem), join(directory, 'ca.crt'));
	copyFileSync(MIXED.key, join(directory, 'ca.key'));
	await assert.rejects(renew(directory, pemOf(ECDSA).cert), /ca.key is not the key of ca.crt/);
	assert.match(await stderrOf('pki', 'issue', 'client', 'app', `--dir=${directory}`), /ca.key is not the key of ca.crt/);
});
