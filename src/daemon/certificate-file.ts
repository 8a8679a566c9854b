/** Replaces a certificate file after a renewal. The replacement is atomic, because a running member may reload the file at any time. */
import { chmodSync, chownSync, readFileSync, realpathSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { readPem } from '../net/tls/lenient-pem.ts';
import { requireInPlace } from '../storage/fs/held-directories.ts';

/** Preserves the owner, the mode and the rest of the certificate chain. A symbolic link is followed, not replaced. */
export function replaceCertificate(file: string, certificate: string): void {
	// The file may be in the data directory.
	requireInPlace(resolve(file));
	const path = realpathSync(file);
	const chain = readPem(readFileSync(path)).filter(({ label }) => label === 'CERTIFICATE');
	const { mode, uid, gid } = statSync(path);
	const next = `${path}.${process.pid}.tmp`;
	try {
		writeFileSync(next, [certificate, ...chain.slice(1).map(({ text }) => text)].join(''), { flag: 'wx', mode });
		chmodSync(next, mode);
		if (process.getuid?.() === 0) {
			chownSync(next, uid, gid);
		}
		renameSync(next, path);
	} catch (error) {
		rmSync(next, { force: true });
		throw error;
	}
}
