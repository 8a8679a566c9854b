/** The Load view's tables of the busiest clients and key prefixes, across all members. */
import { showRate } from '../../../base/text/quantities.ts';
import type { MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { clientsOf, prefixesOf, showKey } from '../../../status/client-load.ts';
import type { StreamState } from '../../../status/stream-state.ts';
import { Table } from '../parts/table.tsx';

const SHOWN_MAX = 5;
const CLIENT_COLUMNS = [{ title: 'client' }, { title: 'members' }, { title: 'requests/s', isNumber: true }];
const PREFIX_COLUMNS = [{ title: 'prefix' }, { title: 'reads/s', isNumber: true }, { title: 'writes/s', isNumber: true }];

export function Busiest({ members, scrapes }: { readonly members: readonly MemberRow[]; readonly scrapes: StreamState['scrapes'] }) {
	const clients = clientsOf(members)
		.slice(0, SHOWN_MAX)
		.map(({ address, members: names, callsPerSecond }) => ({
			key: address,
			data: { client: address },
			cells: [address === '' ? 'Unix socket' : address, names.join(', '), showRate(callsPerSecond)],
		}));
	const prefixes = prefixesOf(members, scrapes)
		.slice(0, SHOWN_MAX)
		.map(({ prefix, isV2, reads, writes }) => ({
			key: `${isV2} ${prefix}`,
			data: { prefix },
			cells: [
				<>
					<span class="key">{showKey(prefix)}</span>
					{isV2 && <span class="faint"> (v2)</span>}
				</>,
				showRate(reads),
				showRate(writes),
			],
		}));
	return (
		<>
			<h2>Busiest clients and prefixes</h2>
			{clients.length === 0 ? <p>No requests were seen.</p> : <Table columns={CLIENT_COLUMNS} rows={clients} />}
			{prefixes.length > 0 && <Table columns={PREFIX_COLUMNS} rows={prefixes} />}
			<p class="faint">In the last ten seconds. A transaction counts as a write to its first key.</p>
		</>
	);
}
