/** Shows a restricted user which v3 keys they may read. */
import { useEffect, useState } from 'preact/hooks';
import type { KeyAccess, Readable } from '../../../protocol/interfaces/key-browser.ts';
import { showText } from './bytes.ts';
import type { Failure } from './model.ts';
import { hrefOf, type Place, placeAt } from './place.ts';
import { readAccess } from './requests.ts';

const RETRY_MILLISECONDS = 2_000;

/** Reads the user's access again whenever `occasion` changes. `isFresh` is false until that read has finished. */
export function useAccess(occasion: string): { readonly access: KeyAccess | Failure | null; readonly isFresh: boolean } {
	const [found, setFound] = useState<{ readonly access: KeyAccess | Failure; readonly occasion: string } | null>(null);
	useEffect(() => {
		let isOver = false;
		const read = async (): Promise<void> => {
			const access = isOver ? null : await readAccess();
			if (access !== null && !isOver) {
				setFound({ access, occasion });
				if ('failure' in access && access.failure === 'temporary') {
					setTimeout(read, RETRY_MILLISECONDS);
				}
			}
		};
		void read();
		return () => {
			isOver = true;
		};
	}, [occasion]);
	return { access: found?.access ?? null, isFresh: found?.occasion === occasion };
}

/** Returns where the view opens: at a prefix that the user may list, or else at the first key that the user may read. */
export function startOf({ start, readable }: KeyAccess): Place {
	const [first] = readable ?? [];
	return start === null && first !== undefined ? placeOf(first) : placeAt('v3', atob(start ?? ''));
}

export function ReadableKeys({ readable }: { readonly readable: readonly Readable[] }) {
	if (readable.length === 0) {
		return <p class="warn">Your roles do not allow you to read any key.</p>;
	}
	return (
		<p class="row key-access">
			<span class="faint">Other keys are hidden. You may read:</span>
			{readable.map((each, i) => (
				<a key={i} class="choice key" href={hrefOf(placeOf(each))}>
					{describe(each)}
				</a>
			))}
		</p>
	);
}

function placeOf({ kind, key }: Readable): Place {
	return { ...placeAt('v3', atob(key)), key: kind === 'key' ? atob(key) : '' };
}

function describe(readable: Readable): string {
	const name = showText(readable.key);
	if (readable.kind === 'range') {
		return readable.end === null ? `from ${name}` : `from ${name} to before ${showText(readable.end)}`;
	}
	return readable.kind === 'key' ? `the key ${name}` : name;
}
