/** The panel for one v3 key: its value, its versions with diffs, and an editor if writes are enabled. */
import { useEffect, useState } from 'preact/hooks';
import { showBytes } from '../../../base/text/quantities.ts';
import type { KeyHistory, KeyRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { diffLines } from '../../../status/line-diff.ts';
import { fetchJson } from '../data/fetch-json.ts';
import { FORMATS, type Format, isText, readText, showText, showValue, textToBase64 } from './bytes.ts';
import { Editor, Problem, type Stored } from './editor.tsx';
import { withLineEnd } from './line-ends.ts';
import { revealSelected, SELECTED_PANEL } from './selected-panel.ts';

interface DetailsProps {
	/** The key, in base64. */
	readonly of: string;
	readonly writes: boolean;
	/** Changing this number reloads the key. */
	readonly refreshCount: number;
	readonly refresh: () => void;
	readonly deleted: () => void;
}

export function KeyDetails({ of, writes, refreshCount, refresh, deleted }: DetailsProps) {
	const { history, problem } = useHistory(of, refreshCount);
	const [format, setFormat] = useState<Format>('text');
	const isLoaded = history !== null || problem !== '';
	useEffect(() => {
		if (isLoaded) {
			revealSelected();
		}
	}, [isLoaded]);
	const newest = history?.versions[0];
	const write = async (value: string | null, modRevision: number): Promise<string> => {
		const outcome = await fetchJson<object>('write', jsonPost({ key: of, value, modRevision }));
		return typeof outcome === 'string' ? outcome : '';
	};
	return (
		<section class="panel" id={SELECTED_PANEL} tabIndex={-1} aria-label="Selected key">
			<p class="key">
				<strong>{showText(of)}</strong>
			</p>
			<label>
				show as{' '}
				<select value={format} onChange={(event) => setFormat(FORMATS.find((each) => each === event.currentTarget.value) ?? 'text')}>
					{FORMATS.map((each) => (
						<option key={each}>{each}</option>
					))}
				</select>
			</label>
			{problem !== '' && <p class="bad">{problem}</p>}
			{history !== null && newest === undefined && <p>This key no longer exists.</p>}
			{newest !== undefined && <Value row={newest} format={format} />}
			{history !== null && writes && (
				<Editor
					stored={storedOf(history)}
					save={(text, version) => write(textToBase64(text), version)}
					remove={(version) => write(null, version)}
					deleted={deleted}
					reload={refresh}
				/>
			)}
			{history !== null && newest !== undefined && <Versions history={history} format={format} />}
		</section>
	);
}

/** Loads the key's versions. If a reload fails, the previous result is kept. */
function useHistory(of: string, refreshCount: number) {
	const [history, setHistory] = useState<KeyHistory | null>(null);
	const [problem, setProblem] = useState('');
	useEffect(() => {
		let isOver = false;
		void fetchJson<KeyHistory>(`history?${new URLSearchParams({ key: of })}`).then((response) => {
			if (!isOver) {
				setHistory((before) => (typeof response === 'string' ? before : response));
				setProblem(typeof response === 'string' ? response : '');
			}
		});
		return () => {
			isOver = true;
		};
	}, [of, refreshCount]);
	return { history, problem };
}

function storedOf({ versions: [newest], valueBytesMax }: KeyHistory): Stored {
	if (newest === undefined) {
		return { version: 0, value: { text: '' } };
	}
	const { modRevision: version, value, valueBytes } = newest;
	if (value === null) {
		const whyNot = `The value is too large (${showBytes(valueBytes)}, limit ${showBytes(valueBytesMax)})`;
		return { version, value: { whyNot } };
	}
	return { version, value: isText(value) ? { text: readText(value) } : { whyNot: 'The value is not UTF-8 text' } };
}

function Value({ row, format }: { readonly row: KeyRow; readonly format: Format }) {
	return row.value === null ? <p>{row.valueBytes} bytes: too large to display.</p> : <pre>{showValue(row.value, format)}</pre>;
}

function Versions({ history, format }: { readonly history: KeyHistory; readonly format: Format }) {
	const { versions, isWhole } = history;
	return (
		<>
			<h2>Versions</h2>
			{versions.map((row, i) => (
				<details key={row.modRevision}>
					<summary>
						version {row.version}, revision {row.modRevision}, {row.valueBytes} bytes
					</summary>
					<Difference row={row} before={versions[i + 1] ?? null} format={format} />
				</details>
			))}
			{!isWhole && <p class="faint">Older versions have been compacted or exceed the display limit.</p>}
		</>
	);
}

function Difference({ row, before, format }: { readonly row: KeyRow; readonly before: KeyRow | null; readonly format: Format }) {
	if (row.value === null || before === null || before.value === null) {
		return <Value row={row} format={format} />;
	}
	return (
		<pre>
			{diffLines(showValue(before.value, format), showValue(row.value, format)).map(({ kind, text }, i) => (
				<span key={i} class={kind}>
					{`${kind === 'added' ? '+' : kind === 'removed' ? '-' : ' '} ${text}\n`}
				</span>
			))}
		</pre>
	);
}

export function NewKey({ changed }: { readonly changed: () => void }) {
	const [problem, setProblem] = useState('');
	return (
		<form
			class="panel"
			onSubmit={(event) => {
				event.preventDefault();
				const form = event.currentTarget;
				const data = new FormData(form);
				const [key, value] = ['key', 'value'].map((name) => textToBase64(withLineEnd(String(data.get(name) ?? ''), '\n')));
				void fetchJson<object>('write', jsonPost({ key, value, modRevision: 0 })).then((outcome) => {
					setProblem(typeof outcome === 'string' ? outcome : '');
					if (typeof outcome !== 'string') {
						form.reset();
						changed();
					}
				});
			}}
		>
			<div class="row">
				<label>
					new key <input name="key" required />
				</label>
				<button type="submit">Create</button>
				<Problem text={problem} />
			</div>
			<textarea name="value" aria-label="Value of the new key" />
		</form>
	);
}

function jsonPost(body: object): RequestInit {
	return { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
}
