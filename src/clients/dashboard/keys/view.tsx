/** The Keys view: a tree browser for the v3 and v2 keyspaces. The current prefix and the selected key are kept in the URL. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { showBytes } from '../../../base/text/quantities.ts';
import type { KeyListing, KeyRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { fetchJson } from '../data/fetch-json.ts';
import type { Live } from '../data/live.ts';
import { addressOf, percentDecode, percentEncode, type RouteParams } from '../data/route.ts';
import { Choice } from '../parts/choice.tsx';
import { Table } from '../parts/table.tsx';
import { Breadcrumbs } from './breadcrumbs.tsx';
import { fromBase64, showText, toBase64 } from './bytes.ts';
import { KeyDetails, NewKey } from './details.tsx';
import { Search } from './search.tsx';
import { revealSelected } from './selected-panel.ts';
import { KeyTailPanel } from './tail.tsx';
import { type Total, useTotals } from './totals.ts';
import { V2Keys } from './v2-keys.tsx';

interface KeysProps {
	readonly writes: boolean;
	readonly live: Live;
	/** `prefix`, `key` and `find` are percent-encoded as in data/route.ts. `v2` is a path in the v2 keyspace. */
	readonly params: RouteParams;
}

export function KeysView({ writes, live, params }: KeysProps) {
	const { v2 } = params;
	return (
		<>
			<h2 class="row">
				Keyspace
				<Choice href={addressOf('keys')} isCurrent={v2 === undefined}>
					v3
				</Choice>
				<Choice href={addressOf('keys', { v2: '/' })} isCurrent={v2 !== undefined}>
					v2
				</Choice>
				{!writes && <span class="faint">read-only: set --dashboard-writes to enable editing</span>}
			</h2>
			{v2 === undefined ? <V3Keys writes={writes} live={live} params={params} /> : <V2Keys writes={writes} path={v2} />}
		</>
	);
}

function V3Keys({ writes, live, params }: KeysProps) {
	const { prefix: at = '', key: selected = '', find = '' } = params;
	const requested = toBase64(percentDecode(at));
	const { listing, load } = useListing(requested);
	const prefix = typeof listing === 'string' ? requested : listing.prefix;
	const [refreshCount, setRefreshCount] = useState(0);
	const refresh = (): void => {
		setRefreshCount((before) => before + 1);
		void load(requested, null);
	};
	const reselect = (): void => {
		refresh();
		revealSelected();
	};
	return (
		<>
			<form
				class="row"
				key={`${at} ${find}`}
				onSubmit={(event) => {
					event.preventDefault();
					const typed = (name: string): string => percentEncode(new TextEncoder().encode(String(new FormData(event.currentTarget).get(name) ?? '')));
					location.hash = addressOf('keys', { prefix: typed('prefix'), find: typed('find') });
				}}
			>
				<label>
					prefix <input name="prefix" defaultValue={new TextDecoder().decode(percentDecode(at))} />
				</label>
				<label>
					key contains <input name="find" type="search" defaultValue={new TextDecoder().decode(percentDecode(find))} />
				</label>
				<button type="submit">Show</button>
				<button type="button" onClick={refresh}>
					Refresh
				</button>
			</form>
			<Breadcrumbs view="keys" prefix={prefix} />
			<KeyTailPanel prefix={prefix} live={live} />
			{selected !== '' && (
				<KeyDetails
					key={selected}
					of={toBase64(percentDecode(selected))}
					writes={writes}
					refreshCount={refreshCount}
					refresh={refresh}
					deleted={() => {
						location.hash = addressOf('keys', { ...params, key: '' });
					}}
				/>
			)}
			{find !== '' ? (
				<Search
					key={`${requested} ${find}`}
					prefix={requested}
					text={toBase64(percentDecode(find))}
					refreshCount={refreshCount}
					show={(keys) => <Rows keys={keys} folders={[]} parent="" params={params} reselect={reselect} />}
				/>
			) : typeof listing === 'string' ? (
				<p class="bad">{listing}</p>
			) : (
				<Listing listing={listing} params={params} reselect={reselect} more={() => void load(requested, listing.next)} />
			)}
			{writes && <NewKey changed={refresh} />}
		</>
	);
}

function useListing(requested: string) {
	const [listing, setListing] = useState<KeyListing | string>('…');
	const newest = useRef(0);
	const load = async (prefix: string, after: string | null): Promise<void> => {
		newest.current += 1;
		const number = newest.current;
		const response = await fetchJson<KeyListing>(`keys?${new URLSearchParams({ prefix, ...(after === null ? {} : { after }) })}`);
		if (number !== newest.current) {
			return;
		}
		setListing((before) => {
			const isMore = after !== null && typeof before !== 'string' && typeof response !== 'string';
			return isMore ? { ...response, folders: [...before.folders, ...response.folders], keys: [...before.keys, ...response.keys] } : response;
		});
	};
	useEffect(() => void load(requested, null), [requested]);
	return { listing, load };
}

interface ListingProps extends Pick<RowsProps, 'params' | 'reselect'> {
	readonly listing: KeyListing;
	readonly more: () => void;
}

function Listing({ listing, params, reselect, more }: ListingProps) {
	const { folders, keys, revision, next, prefix } = listing;
	return (
		<>
			<Rows folders={folders.map((folder) => folder.prefix)} keys={keys} parent={prefix} params={params} reselect={reselect} />
			<p class="faint">
				{folders.length + keys.length} rows at revision {revision}.{' '}
				{next !== null && (
					<button type="button" onClick={more}>
						Load more
					</button>
				)}
			</p>
		</>
	);
}

const COLUMNS = [
	{ title: 'key' },
	{ title: 'keys', isNumber: true },
	{ title: 'size', isNumber: true },
	{ title: 'version', isNumber: true },
	{ title: 'mod revision', isNumber: true },
	{ title: 'lease' },
];

interface RowsProps {
	readonly folders: readonly string[];
	readonly keys: readonly KeyRow[];
	/** The common prefix in base64. It is omitted from the rows because the breadcrumbs show it. */
	readonly parent: string;
	readonly params: RouteParams;
	/** Called when the user clicks the key that is already selected, because that click does not change the URL. */
	readonly reselect: () => void;
}

function Rows({ folders, keys, parent, params, reselect }: RowsProps) {
	const totals = useTotals(parent, folders);
	const below = fromBase64(parent).length;
	const shortOf = (key: string): string => showText(toBase64(fromBase64(key).subarray(below))) || '(this key)';
	const linkTo = (key: string, to: RouteParams) => (
		<a class="key" href={addressOf('keys', to)} onClick={to['key'] !== undefined && to['key'] === params['key'] ? reselect : undefined}>
			{shortOf(key)}
		</a>
	);
	const ofFolder = (folder: string) => {
		const total = totals.get(folder);
		return [linkTo(folder, { prefix: percentEncode(fromBase64(folder)) }), ...(total === undefined ? ['…', '…'] : showTotal(total)), '', '', ''];
	};
	return (
		<Table
			columns={COLUMNS}
			rows={[
				...folders.map((folder) => ({ key: `folder ${folder}`, data: { folder: shortOf(folder) }, cells: ofFolder(folder) })),
				...keys.map(({ key, valueBytes, version, modRevision, lease }) => ({
					key,
					class: percentEncode(fromBase64(key)) === params['key'] ? 'chosen' : '',
					cells: [linkTo(key, { ...params, key: percentEncode(fromBase64(key)) }), '', showBytes(valueBytes), version, modRevision, lease],
				})),
			]}
		/>
	);
}

function showTotal({ keys, bytes, isWhole }: Total): readonly string[] {
	const more = isWhole ? '' : 'over ';
	return [`${more}${keys}`, `${more}${showBytes(bytes)}`];
}
