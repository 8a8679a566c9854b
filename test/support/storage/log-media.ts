/** In-memory storage for both kinds of log store: an engine alone, and a WAL in front of an engine. Tests of the log run against each. */
import { crc32 } from 'node:zlib';
import type { Engine, PinnedView, ReadView, WriteView } from '../../../src/base/engine.ts';
import { EngineLogStore } from '../../../src/storage/wal/engine-log-store.ts';
import { LOG_TREE_NAMES } from '../../../src/storage/wal/layout.ts';
import type { LogStore } from '../../../src/storage/wal/log-store.ts';
import { WalLogStore, type WalOptions } from '../../../src/storage/wal/segments/wal-log-store.ts';
import { MemoryEngine } from './memory-engine.ts';
import { WalDisk } from './wal-disk.ts';

export interface LogMedium {
	open(): LogStore;
	/** Returns the state that a kill would leave right now. */
	fork(): LogMedium;
	/** Called before each write that changes the durable state. */
	before: () => void;
}

/** So small that a few records fill a segment. */
export const SMALL_WAL: WalOptions = {
	salt: 0xabcd1234,
	firstSegmentBytes: 1_024,
	segmentBytes: 2_048,
	prepareAtBytes: 256,
	recordBytesMax: 256,
	sliceAtEntries: 1,
	sliceAtBytes: 64,
	fullSegmentsLeft: 0,
};

export class EngineMedium implements LogMedium {
	readonly engine: HookedEngine;
	before: () => void = () => {};

	constructor(engine = new MemoryEngine(LOG_TREE_NAMES)) {
		this.engine = new HookedEngine(engine, () => this.before());
	}

	open(): EngineLogStore {
		return new EngineLogStore(this.engine, crc32);
	}

	fork(): EngineMedium {
		return new EngineMedium(this.engine.fork());
	}
}

export class WalMedium implements LogMedium {
	readonly engine: HookedEngine;
	readonly disk: WalDisk;
	readonly options: WalOptions;
	before: () => void = () => {};

	constructor(options: Partial<WalOptions> = {}, found = { engine: new MemoryEngine(LOG_TREE_NAMES), disk: new WalDisk() }) {
		this.engine = new HookedEngine(found.engine, () => this.before());
		this.disk = found.disk;
		this.disk.before = (change) => change === 'write' && this.before();
		this.options = { ...SMALL_WAL, ...options };
	}

	open(): WalLogStore {
		return new WalLogStore(this.options, { files: this.disk, engineLog: new EngineLogStore(this.engine, crc32), checksum: crc32 });
	}

	fork(): WalMedium {
		return new WalMedium(this.options, { engine: this.engine.fork(), disk: this.disk.afterKill() });
	}
}

/** Wraps an engine, and calls a hook before each write. */
class HookedEngine implements Engine {
	readonly #inner: MemoryEngine;
	readonly #before: () => void;
	readonly hasUncommitted = false;
	writes = 0;

	constructor(inner: MemoryEngine, before: () => void) {
		this.#inner = inner;
		this.#before = before;
	}

	read<T>(work: (view: ReadView) => T): T {
		return this.#inner.read(work);
	}

	pin(): PinnedView {
		return this.#inner.pin();
	}

	write<T>(work: (view: WriteView) => T): T {
		this.#before();
		this.writes++;
		return this.#inner.write(work);
	}

	commit(): void {}

	fork(): MemoryEngine {
		return this.#inner.fork();
	}

	close(): void {}
}

export const MEDIA: Readonly<Record<string, () => LogMedium>> = {
	engine: () => new EngineMedium(),
	wal: () => new WalMedium(),
	'wal that keeps full segments': () => new WalMedium({ fullSegmentsLeft: 1 }),
};
