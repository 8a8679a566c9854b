/**
 * Fetches the protocol version of a member. Releases before 0.2.0 have no version endpoint, so their version is inferred from the HTTP status of
 * a request to the backups endpoint.
 */

import { parseObject } from '../../base/json.ts';
import { PROTOCOL_VERSION_MIN } from '../../base/version.ts';
import type { VersionResponse } from '../../protocol/versions/survey.ts';
import { isVersion, parseVersionTable } from '../../state/members/versions.ts';
import { fetchText } from './http-client.ts';
import { BACKUPS, type RpcTarget, VERSIONS } from './rpcs.ts';

const BAD_REQUEST = 400;
const NOT_FOUND = 404;
/** Maps the status of an empty (harmless) backup request to a protocol version. Release 0.1.0 returns 400. The prerelease build returns 404. */
const UNREPORTED: ReadonlyMap<number | null, number> = new Map([
	[BAD_REQUEST, 2],
	[NOT_FOUND, PROTOCOL_VERSION_MIN],
]);

/** Returns null if there is no valid response. */
export async function fetchVersion({ urls, headers, tls }: RpcTarget, timeoutMilliseconds: number): Promise<VersionResponse | null> {
	for (const url of urls) {
		const request = { url, headers, expected: {}, tls, timeoutMilliseconds };
		const response = await fetchText({ ...request, path: VERSIONS.path }, VERSIONS.method);
		if (response.ok) {
			return parseVersionResponse(response.body);
		}
		if (response.status === NOT_FOUND) {
			const probe = await fetchText({ ...request, path: BACKUPS.path }, BACKUPS.method);
			const version = probe.ok ? undefined : UNREPORTED.get(probe.status);
			return version === undefined ? null : { version, stored: null };
		}
	}
	return null;
}

export function parseVersionResponse(text: string): VersionResponse | null {
	const { version, index, table: given } = parseObject(text) ?? {};
	const table = parseVersionTable(given);
	return isVersion(version) && isVersion(index) && table !== null ? { version, stored: { index, table } } : null;
}
