/** The hash function from which member and cluster IDs are derived (state/members/member-id.ts). */
import { createHash } from 'node:crypto';

export function sha1(bytes: Uint8Array): Uint8Array {
	return createHash('sha1').update(bytes).digest();
}
