/** What members of 0.9.0 need from this release during a rolling upgrade. This release reads none of it. Delete it when 0.9.0 can no longer be a member. */
import type { ReadView } from '../../base/engine.ts';
import { PROTOCOL_VERSION } from '../../base/version.ts';
import { readVersionTable } from '../../state/members/versions.ts';
import { readStoreState } from '../../state/mvcc/store-state.ts';

/** 0.9.0 uses each of these features only with a peer whose handshake announces it. This release uses them with every peer. */
export const CAPABILITY_HEADERS = {
	'x-quorate-reports': '1',
	'x-quorate-promises': '1',
	'x-quorate-witnesses': '1',
	'x-quorate-write-history': '1',
};

/**
 * The response to GET /raft/versions, which a member of 0.9.0 requests when it starts and after it installs a snapshot. If the route is missing, that
 * member records a lower protocol version for the peer. If it does so for a majority, it decompresses its whole store, which can fill the disk.
 */
export function describeVersions(view: ReadView): string {
	return JSON.stringify({ version: PROTOCOL_VERSION, index: readStoreState(view).appliedIndex, table: readVersionTable(view) });
}
