/** The most recent changes under the prefix, newest first. */
import { useMemo } from 'preact/hooks';
import { showBytes } from '../../../base/text/quantities.ts';
import { Table } from '../parts/table.tsx';
import { type Bytes, folderOf, showEscaped, showName, withoutLastCharacter } from './bytes.ts';
import type { Change, Model } from './model.ts';
import { hrefOf, type Place, withKey } from './place.ts';

const COLUMNS = [{ title: 'revision', isNumber: true }, { title: 'change' }, { title: 'key' }, { title: 'value' }];
const VALUE_CHARACTERS_MAX = 40;

export function Changes({ model: { changes, hasGap }, place }: { readonly model: Model; readonly place: Place }) {
	// The same element makes Preact skip the table while the user types in the editor.
	const table = useMemo(
		() => <Table label="Recent changes" columns={COLUMNS} rows={changes.map((change) => rowOf(change, place))} />,
		[changes, hrefOf(place)],
	);
	return (
		<section class="key-changes">
			<h3>Recent changes</h3>
			{changes.length === 0 && !hasGap && <p class="faint">No changes yet. Changes under this prefix appear here as they happen.</p>}
			{hasGap && <p class="faint">Some changes are not listed, because they came too fast or while this page was not connected.</p>}
			{changes.length > 0 && <div class="tail">{table}</div>}
		</section>
	);
}

function rowOf({ number, type, revision, key, keyBytes, value, valueBytes }: Change, place: Place) {
	const name = showName(key.slice(folderOf(place.prefix).length)) || showName(key);
	const link =
		key.length < keyBytes ? (
			<span class="key">{name}…</span>
		) : (
			<a class="key" href={hrefOf(withKey(place, key))}>
				{name}
			</a>
		);
	const preview = type === 'delete' ? '' : <span class="key">{previewOf(value, valueBytes)}</span>;
	return { key: String(number), data: { change: type }, cells: [revision, type, link, preview] };
}

function previewOf(value: Bytes, valueBytes: number): string {
	const characters = [...showEscaped(value.length < valueBytes ? withoutLastCharacter(value) : value)];
	const isCut = characters.length > VALUE_CHARACTERS_MAX || value.length < valueBytes;
	return characters.slice(0, VALUE_CHARACTERS_MAX).join('') + (isCut ? `… (${showBytes(valueBytes)})` : '');
}
