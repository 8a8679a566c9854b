/**
 * Parses a file of revocation lists (CRLs) once for each thread. Both ports, the dialer and the checks at startup may open the same file, and one
 * parse of a large file needs several times its size in memory.
 */
import { BoundedMap } from '../../base/bounded-map.ts';
import { readRevokedSerials } from '../trust/revocation-list.ts';
import { cleanPem } from './lenient-pem.ts';
import { stampOfFile } from './material-part.ts';

export interface Revocations {
	readonly serials: ReadonlySet<string>;
	/** True if the file also has an incomplete list, which is ignored. */
	readonly hasTruncatedList: boolean;
}

/** A member has one file for each port. */
const FILES_MAX = 2;
const LIST_STARTS = ['-----BEGIN X509 CRL', '-----BEGIN CRL'];
const LIST_ENDS = ['-----END X509 CRL-----', '-----END CRL-----'];

/** By path. The references are weak, so that a thread that only checks a file does not keep its serial numbers. */
const parsed = new BoundedMap<string, { readonly stamp: string; readonly revocations: WeakRef<Revocations> }>(FILES_MAX);

/** Calls `read` unless the file is unchanged, and an earlier result is still in use. Throws if the file is not a CRL. */
export function revocationsIn(path: string, read: () => Buffer): Revocations {
	// The stamp is taken first, so that a change during the read causes another read.
	const stamp = stampOfFile(path);
	const known = parsed.get(path);
	const revocations = (known?.stamp === stamp ? known.revocations.deref() : undefined) ?? parse(read());
	parsed.set(path, { stamp, revocations: new WeakRef(revocations) });
	return revocations;
}

function parse(bytes: Buffer): Revocations {
	// The CRL parser ignores whitespace and other text, so ordinary PEM needs no cleaning, which would double the peak of memory.
	const pem = countIn(bytes, LIST_ENDS) > 0 && !bytes.includes('\\') ? bytes : cleanPem(bytes);
	return { serials: readRevokedSerials(pem), hasTruncatedList: countIn(bytes, LIST_STARTS) > countIn(pem, LIST_ENDS) };
}

function countIn(bytes: Buffer, markers: readonly string[]): number {
	let count = 0;
	for (const marker of markers) {
		for (let at = bytes.indexOf(marker); at !== -1; at = bytes.indexOf(marker, at + 1)) {
			count++;
		}
	}
	return count;
}
