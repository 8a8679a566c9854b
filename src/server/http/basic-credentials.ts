/** Parses an HTTP Basic Authorization header (RFC 7617) as strictly as Go does. */
import { decodeUtf8 } from '../../base/text-encoding.ts';

export interface BasicCredentials {
	readonly name: Buffer;
	readonly password: string;
}

/** The value of WWW-Authenticate. All routes have one realm, so that a browser uses the dashboard's login for v2 keys too. */
export const BASIC_CHALLENGE = 'Basic realm="quorate", charset="UTF-8"';

const HEADER = /^basic ([A-Za-z0-9+/]*={0,2})$/i;
const COLON = 0x3a;

/** Returns null for another scheme, invalid base64, a missing colon, or a password that is not UTF-8 (stored passwords always are). */
export function parseBasic(header: string): BasicCredentials | null {
	const text = HEADER.exec(header)?.[1];
	if (text === undefined || text.length % 4 !== 0) {
		return null;
	}
	const bytes = Buffer.from(text, 'base64');
	const colon = bytes.indexOf(COLON);
	if (colon === -1) {
		return null;
	}
	const password = decodeUtf8(bytes.subarray(colon + 1));
	return password === null ? null : { name: bytes.subarray(0, colon), password };
}
