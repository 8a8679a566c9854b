/** A worker thread that reads one key from an LMDB environment for each `read` message. */
import { parentPort, workerData } from 'node:worker_threads';
import { must } from '../../../src/base/assert.ts';
import { openLmdbReader } from '../../../src/storage/lmdb/engine.ts';

const port = must(parentPort, 'the parent port of a worker thread');
const { path, mapBytes } = workerData as { path: string; mapBytes: number };
const reader = openLmdbReader({ path, trees: ['one', 'two'], mapBytes });
port.on('message', (what: 'read' | 'close') => {
	if (what === 'read') {
		port.postMessage(reader.read((view) => view.get(0, Uint8Array.of(0, 7))?.[1] ?? 0));
	} else {
		reader.close();
		port.close();
	}
});
port.postMessage(0);
