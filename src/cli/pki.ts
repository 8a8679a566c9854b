/** `quorate pki`: a small certificate authority (CA) in a directory. It never overwrites a key, and only `renew` overwrites a certificate. */

import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { destinationOf, listIssued } from '../admin/setup/issued.ts';
import { createAuthority, makeCertificate, saveCertificate, writeRevocations } from '../admin/setup/pki-directory.ts';
import { FatalError } from '../base/exit-codes.ts';
import { reasonOf } from '../base/reason.ts';
import { replaceCertificate } from '../daemon/certificate-file.ts';
import { printOrExit } from '../daemon/fatal-exit.ts';
import { AUTHORITY, REVOCATIONS, readAuthority, readBlock, readSigningAuthority, renew, revokedSerials, serialsOf } from '../net/tls/authority.ts';
import { isIssuedBy } from '../net/tls/trusted-issuers.ts';
import type { CertifiedKey } from '../net/tls/x509-library.ts';
import { normalizeSerial } from '../net/trust/revocation-list.ts';
import { isMissing } from '../storage/fs/durable-files.ts';
import { type PkiArguments, readPkiArguments } from './arguments/pki.ts';

export async function runPki(argv: readonly string[]): Promise<void> {
	const wanted = readPkiArguments(argv);
	switch (wanted.kind) {
		case 'help':
		case 'error':
			return printOrExit(wanted);
		case 'init':
			return init(wanted);
		case 'issue':
			return issue(wanted);
		case 'list':
			return list(wanted.directory);
		case 'renew':
			return renewAll(wanted);
		case 'revoke':
			return revoke(wanted);
	}
}

async function init({ directory, name, years }: Extract<PkiArguments, { kind: 'init' }>): Promise<void> {
	refuseExisting(directory, [AUTHORITY]);
	await createAuthority(directory, { name, years }).catch(asBadConfig);
	printPair(directory, AUTHORITY);
	printRevocations(directory, 0);
}

async function issue({ directory, use, names, hosts, years }: Extract<PkiArguments, { kind: 'issue' }>): Promise<void> {
	const authority = withFiles(() => readSigningAuthority(directory));
	refuseExisting(directory, names);
	for (const name of names) {
		const made = await makeCertificate(authority, { use, name, hosts, years });
		withFiles(() => saveCertificate(directory, name, made));
		printPair(directory, name);
	}
}

async function list(directory: string): Promise<void> {
	const rows = [{ name: 'NAME', use: 'USE', expires: 'EXPIRES', status: 'STATUS' }, ...(await listIssued(directory).catch(asBadConfig))];
	const width = Math.max(...rows.map(({ name }) => name.length));
	for (const { name, use, expires, status } of rows) {
		process.stdout.write(`${name.padEnd(width)}  ${use.padEnd(6)}  ${expires.slice(0, 10).padEnd(10)}  ${status}\n`);
	}
}

/** Keeps the private key, so that the key and the certificate always match, even during the renewal or after a crash. */
async function renewAll({ directory, names, hosts, years }: Extract<PkiArguments, { kind: 'renew' }>): Promise<void> {
	const wanted = { ...(years === null ? {} : { years }), ...(hosts === null ? {} : { hosts }) };
	const [steps, problems]: [string[], string[]] = [[], []];
	for (const name of names === 'due' ? await dueNames(directory) : names) {
		const file = join(directory, `${name}.crt`);
		try {
			const made = await renew(directory, readBlock(directory, `${name}.crt`), wanted);
			const { copy, step } = destinationOf(directory, name);
			replaceCertificate(file, made);
			process.stdout.write(`${file}: valid until ${new Date(new X509Certificate(made).validTo).toISOString()}\n`);
			steps.push(step);
			if (copy !== null) {
				replaceCertificate(copy, made);
			}
		} catch (error) {
			problems.push(`${name}: ${describeError(error)}`);
		}
	}
	const advice = ['', 'Install the new certificates. The keys are unchanged, and no member needs a restart.', ...steps];
	process.stdout.write(`${steps.length === 0 ? 'No certificate was renewed.' : advice.join('\n')}\n`);
	if (problems.length > 0) {
		throw new FatalError('bad_config', `pki renew ${problems.join('; ')}`);
	}
}

async function dueNames(directory: string): Promise<readonly string[]> {
	const all = await listIssued(directory).catch(asBadConfig);
	return all.filter(({ use, status }) => use !== 'CA' && ['due', 'expired', 'unreadable'].includes(status)).map(({ name }) => name);
}

async function revoke({ directory, names }: Extract<PkiArguments, { kind: 'revoke' }>): Promise<void> {
	const authority = withFiles(() => readAuthority(directory));
	const revoked = await revokedSerials(directory).catch(asBadConfig);
	const more = names.flatMap((name) =>
		withFiles(() => {
			const recorded = serialsOf(directory, name);
			// Also read the certificate itself, because a directory may have certificates whose serial numbers were not recorded.
			const readsCertificate = recorded.length === 0 || existsSync(join(directory, `${name}.crt`));
			return readsCertificate ? [...recorded, serialOf(directory, name, authority)] : recorded;
		}),
	);
	const serials = new Set([...revoked, ...more]);
	await writeRevocations(directory, authority, serials).catch(asBadConfig);
	printRevocations(directory, serials.size);
}

/** Returns the certificate's serial number. Throws if another CA issued it, because only that CA's revocation list can revoke it. */
function serialOf(directory: string, name: string, { certificate }: CertifiedKey): string {
	const found = new X509Certificate(readBlock(directory, `${name}.crt`));
	if (!isIssuedBy(found, new X509Certificate(certificate))) {
		throw new Error(
			`${join(directory, `${name}.crt`)} was not issued by the CA in ${directory}: --dir must be the directory of the CA that issued it`,
		);
	}
	return normalizeSerial(found.serialNumber);
}

function printRevocations(directory: string, count: number): void {
	process.stdout.write(`${join(directory, REVOCATIONS)}: ${count} revoked\n`);
}

function printPair(directory: string, name: string): void {
	process.stdout.write(`${join(directory, `${name}.crt`)} and ${join(directory, `${name}.key`)}\n`);
}

function refuseExisting(directory: string, names: readonly string[]): void {
	const existing = names.flatMap((name) => [`${name}.crt`, `${name}.key`]).find((file) => existsSync(join(directory, file)));
	if (existing !== undefined) {
		throw new FatalError(
			'bad_config',
			`${join(directory, existing)} already exists, and pki never overwrites it: to extend a certificate, run quorate pki renew NAME. To replace it, first move its .crt and .key files away`,
		);
	}
}

function withFiles<T>(work: () => T): T {
	try {
		return work();
	} catch (error) {
		return asBadConfig(error);
	}
}

/** File system errors are reported as configuration errors, because the user must fix them. */
function asBadConfig(error: unknown): never {
	throw new FatalError('bad_config', `pki: ${describeError(error)}`, { cause: error });
}

function describeError(error: unknown): string {
	if (!isMissing(error) || !(error instanceof Error && 'path' in error)) {
		return reasonOf(error);
	}
	const path = String(error.path);
	return `${path} does not exist: ${path.endsWith(`${AUTHORITY}.crt`) ? 'quorate pki init creates a CA' : 'quorate pki issue creates certificates'}`;
}
