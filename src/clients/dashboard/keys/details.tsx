/** The panel for the open key: its metadata, its value, the editor, and its earlier versions. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { showBytes } from '../../../base/text/quantities.ts';
import type { KeyVersion } from '../../../protocol/interfaces/key-browser.ts';
import { showName } from './bytes.ts';
import { DraftForm, hasConflict, KeyActions, OutcomeLine } from './editor.tsx';
import { editOf, leave, type Subject } from './edits.ts';
import { FORMATS, type Format } from './formats.ts';
import type { History, Part } from './model.ts';
import { Countdown, Lease } from './ttl.tsx';
import { Value, Versions } from './values.tsx';

interface DetailsProps {
	readonly subject: Subject;
	readonly history: Part<History>;
	readonly writes: boolean;
	readonly format: Format;
	readonly setFormat: (format: Format) => void;
	readonly refresh: () => void;
}

export function KeyDetails({ subject, history: { value: history, problem }, writes, format, setFormat, refresh }: DetailsProps) {
	const panel = useRef<HTMLElement>(null);
	const [wasFound, setFound] = useState(false);
	const newest = history?.versions[0];
	useEffect(() => {
		// Keyboard navigation continues from the panel.
		panel.current?.focus({ preventScroll: true });
		if ((panel.current?.getBoundingClientRect().top ?? 0) < 0) {
			scrollTo({ top: 0 });
		}
		return () => leave(subject);
	}, []);
	useEffect(() => setFound((before) => before || newest !== undefined), [newest === undefined]);
	const { draft, last } = editOf(subject);
	const showsValue = history !== null && (draft === null || hasConflict(draft, history));
	return (
		<section class="panel" ref={panel} tabIndex={-1} aria-label="Selected key">
			<p class="key">
				<strong>{showName(subject.key)}</strong>
			</p>
			{problem !== null && (
				<p class="bad" role="alert">
					{problem.failure === 'denied' ? 'You may not read this key.' : `This key could not be read: ${problem.message}`}
				</p>
			)}
			{history === null && problem === null && <p class="faint">Loading…</p>}
			{history !== null && newest === undefined && <p>{wasFound ? 'This key no longer exists.' : 'This key does not exist.'}</p>}
			{history !== null && newest !== undefined && <Facts subject={subject} newest={newest} expiresAt={history.expiresAt} />}
			{showsValue && newest !== undefined && (
				<>
					<FormatChoice format={format} setFormat={setFormat} />
					<Value value={newest.value} format={format} />
				</>
			)}
			{draft !== null && <DraftForm subject={subject} history={history} draft={draft} refresh={refresh} />}
			{draft === null && writes && history?.mayWrite === true && <KeyActions subject={subject} history={history} refresh={refresh} />}
			{writes && history?.mayWrite === false && <p class="faint">You may read this key, but not change it.</p>}
			<OutcomeLine last={last} />
			{history !== null && newest !== undefined && subject.keyspace === 'v3' && <Versions history={history} format={format} />}
		</section>
	);
}

function Facts({ subject, newest, expiresAt }: { readonly subject: Subject; readonly newest: KeyVersion; readonly expiresAt: number | null }) {
	const { value, version, createRevision, modRevision, lease } = newest;
	const size = showBytes(value.length);
	const facts =
		subject.keyspace === 'v3'
			? {
					size,
					version,
					'create revision': createRevision,
					'mod revision': modRevision,
					lease: lease === '' ? 'none' : <Lease key={lease} of={subject.key} id={lease} />,
				}
			: { size, 'created index': createRevision, 'modified index': modRevision, TTL: expiresAt === null ? 'none' : <Countdown until={expiresAt} /> };
	return (
		<dl class="key-facts">
			{Object.entries(facts).map(([name, fact]) => (
				<div key={name}>
					<dt>{name}</dt>
					<dd data-fact={name}>{fact}</dd>
				</div>
			))}
		</dl>
	);
}

function FormatChoice({ format, setFormat }: Pick<DetailsProps, 'format' | 'setFormat'>) {
	return (
		<label class="faint">
			show as{' '}
			<select value={format} onChange={(event) => setFormat(FORMATS.find((each) => each === event.currentTarget.value) ?? 'text')}>
				{FORMATS.map((each) => (
					<option key={each}>{each}</option>
				))}
			</select>
		</label>
	);
}
