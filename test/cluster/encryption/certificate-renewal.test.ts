/** Tests --renew-certificates: running members replace certificates that are about to expire. The member that has the CA's key signs the new ones. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync, renameSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { connect, type DetailedPeerCertificate } from 'node:tls';
import { eventually } from '../../support/eventually.ts';
import { fullTest, isFullForm } from '../../support/full-form.ts';
import { endMembers, type SecureMember, startSecureMembers } from '../../support/members/secure-members.ts';
import { TestPki } from '../../support/network/test-pki.ts';

const OLD_DAYS = 3;
const OLD = { fromDays: -30, toDays: OLD_DAYS };
const DAY_MS = 24 * 3_600_000;

function daysLeft(validTo: string): number {
	return (Date.parse(validTo) - Date.now()) / DAY_MS;
}

/** Returns the certificate that the client port presents to a new connection. */
function presentedBy({ addresses, files }: SecureMember, pki: TestPki): Promise<DetailedPeerCertificate> {
	return new Promise((resolve, reject) => {
		const { hostname, port } = new URL(addresses.clientUrl);
		const socket = connect({ host: hostname, port: Number(port), ...pki.clientTls(files) }, () => {
			resolve(socket.getPeerCertificate(true));
			socket.destroy();
		});
		socket.once('error', reject);
	});
}

async function metricsOf({ addresses, files }: SecureMember, pki: TestPki): Promise<string> {
	const response = await new Promise<IncomingMessage>((resolve, reject) => {
		get(`${addresses.clientUrl}/metrics`, { ...pki.clientTls(files), agent: false }, resolve).on('error', reject);
	});
	return text(response);
}

test('cluster: certificate renewal: expiring certificates are renewed by the member that has the CA key, and used without a restart', async () => {
	const pki = await TestPki.make();
	const old = { ca: pki.ca, issue: (name: string) => pki.issue(name, OLD) } as TestPki;
	const members = await startSecureMembers(old, isFullForm ? ['m1', 'm2', 'm3'] : ['m1', 'm2'], ({ name }) => ({
		'renew-certificates': 'true',
		...(name === 'm2' ? { 'pki-dir': pki.directory } : {}),
	}));
	try {
		for (const each of members) {
			const { cert, key } = each.files;
			const what = `a new certificate of ${each.member.name}`;
			await eventually(() => daysLeft(new X509Certificate(readFileSync(cert)).validTo) > OLD_DAYS || null, { what });
			const presented = await presentedBy(each, pki);
			assert.ok(daysLeft(presented.valid_to) > OLD_DAYS, `${each.member.name} presents a certificate valid until ${presented.valid_to}`);
			assert.ok(readFileSync(key, 'utf8').includes('PRIVATE KEY'));
		}
	} finally {
		await endMembers(members);
	}
});

fullTest('cluster: certificate renewal: without the CA key, the old certificate stays and the failures are counted', async () => {
	const pki = await TestPki.make();
	renameSync(join(pki.directory, 'ca.key'), join(pki.directory, 'kept-elsewhere.key'));
	const old = { ca: pki.ca, issue: (name: string) => pki.issue(name, OLD) } as TestPki;
	const members = await startSecureMembers(old, ['m1'], () => ({ 'renew-certificates': 'true', 'pki-dir': pki.directory }));
	try {
		const [secure] = members;
		assert.ok(secure !== undefined, 'one member');
		const logLine = await eventually(() => secure.member.lines.find((line) => line.includes('failed to renew a certificate')) ?? null, {
			what: 'a log line about the failed renewal',
		});
		assert.match(logLine, /ca\.key/);
		assert.match(await metricsOf(secure, pki), /^quorate_certificate_renewal_failures\{endpoint="peer"\} [1-9]$/m);
		assert.ok(daysLeft(new X509Certificate(readFileSync(secure.files.cert)).validTo) < OLD_DAYS + 1);
	} finally {
		await endMembers(members);
	}
});
