/** Loads the import rules from test/tidy/layers.json, and finds the entry that applies to a file. */
import { readJson } from './source-tree.ts';

interface Layers {
	readonly order: readonly string[];
	readonly imports: Readonly<Record<string, readonly string[]>>;
	readonly pure: readonly string[];
}

export const LAYERS = readJson<Layers>('test/tidy/layers.json');

/** Returns the entry with the longest path that contains the file, so that a subfolder or a file can have its own rules. */
export function layerOf(path: string): string {
	if (path.endsWith('/wiring.ts')) {
		return 'workers';
	}
	const inside = path.replace(/^src\//, '');
	const entries = Object.keys(LAYERS.imports).filter((entry) => inside === entry || inside.startsWith(`${entry}/`));
	return entries.sort((left, right) => right.length - left.length)[0] ?? '';
}
