/** Bundles the program of the simulator's child processes. A planted bug is patched in during bundling, so the product needs no switch for it. */
import { readFileSync } from 'node:fs';
import type { Plugin } from 'esbuild';
import { bundle } from '../support/processes/bundle.ts';
import type { Patch, PlantedBug } from './canaries/bug.ts';
import { patchSource } from './canaries/patch.ts';

let withoutBug: Promise<string> | null = null;

/** Returns the path of the bundle, which exists until this process exits. */
export function bundleChild(planted: PlantedBug | null): Promise<string> {
	if (planted !== null) {
		return bundle('test/sim/child.ts', [plant(planted)]);
	}
	withoutBug ??= bundle('test/sim/child.ts');
	return withoutBug;
}

export function plant(planted: Patch): Plugin {
	const filter = new RegExp(`/${planted.file.replaceAll('.', '\\.')}$`);
	return {
		name: `plant ${planted.name}`,
		setup: ({ onLoad }) => onLoad({ filter }, ({ path }) => ({ contents: patchSource(readFileSync(path, 'utf8'), planted), loader: 'ts' })),
	};
}
