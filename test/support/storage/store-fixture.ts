/** Fixtures for store tests: a StoreDirectory in a temporary directory, with a synchronous executor, a manual clock, and a digest of its content. */
import { createHash } from 'node:crypto';
import type { Index, Term } from '../../../src/base/brand.ts';
import type { EngineReader } from '../../../src/base/engine.ts';
import { SILENT } from '../../../src/protocol/interfaces/logger.ts';
import type { AppliedPoint } from '../../../src/protocol/interfaces/store-environment.ts';
import { StoreDirectory, type StoreDirectoryOptions } from '../../../src/storage/store/directory.ts';
import { makeTempDirectory } from '../cleanup.ts';
import { isFullForm } from '../full-form.ts';

/** The number of consecutive crashes of each store in test/crash/checkpoint-images.ts. */
export const CRASHES_PER_ROUND = isFullForm ? 4 : 2;

export const TREES = ['latest', 'history', 'meta'] as const;
export const LATEST = 0;
export const HISTORY = 1;
export const META = 2;

export class TestClock {
	milliseconds = 0;
	readonly now = (): number => this.milliseconds;
}

export function temporaryDirectory(): string {
	return makeTempDirectory('store');
}

export function openStore(dataDirectory: string, changes: Partial<StoreDirectoryOptions> = {}, clock = new TestClock()): StoreDirectory {
	const options = { dataDirectory, trees: TREES, mapBytes: 2 ** 32, isLogEmpty: true, ...changes };
	return StoreDirectory.open(options, { executor: { run: (work) => work() }, now: clock.now, logger: SILENT });
}

export function pointAt(index: number, term = 1): AppliedPoint {
	return { index: index as Index, term: term as Term };
}

export function key(text: string): Uint8Array {
	return new TextEncoder().encode(text);
}

export function number64(value: number): Uint8Array {
	const bytes = Buffer.alloc(8);
	bytes.writeBigUInt64BE(BigInt(value));
	return bytes;
}

/** Hashes every record of every tree, in order. */
export function digest(engine: EngineReader, trees = TREES.length): string {
	const hash = createHash('sha1');
	engine.read((view) => {
		for (let tree = 0; tree < trees; tree++) {
			view.scan(tree, new Uint8Array(0), null, (at, value) => {
				hash.update(`${tree} ${at.length} ${value.length} `).update(at).update(value);
				return true;
			});
		}
	});
	return hash.digest('hex');
}
