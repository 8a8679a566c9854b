/**
 * Recognizes a deletion that cannot fit on a nearly full disk. A deletion is one LMDB transaction, so it cannot wait for checkpoints to release
 * space. Once it is in the log, it would end the member at every start. The estimate is a lower bound, so that a deletion that fits is not refused.
 */
import { IntervalSet, toInterval } from '../../state/auth/interval-set.ts';
import { countDeleted, hasRangeDeletion, type SizedOperation, takenOperations } from '../../state/lease/deletion-size.ts';
import { SHORT_KEY_BYTES_MAX } from '../../state/mvcc/latest-tree.ts';
import type { ServicePorts } from '../grpc/service-context.ts';

/** The size of a tombstone in `history` and of its record in `latest`, with LMDB's overhead. Each of them also holds the key. */
const TOMBSTONE_BYTES_MIN = 108;
const OPEN_END = new Uint8Array(1);

export function exceedsDiskSpace({ worker, storeSizes }: ServicePorts, operation: SizedOperation): boolean {
	if (!worker.disk.isShort) {
		return false;
	}
	const { fileBytes, usedBytes, diskFreeBytes = null } = storeSizes();
	if (diskFreeBytes === null) {
		return false;
	}
	const bytesMax = diskFreeBytes + fileBytes - usedBytes;
	return worker.reader.read((view) => {
		const deletions = disjointDeletions(takenOperations(view, [operation]));
		return countDeleted(view, deletions, bytesMax + 1, tombstoneBytesMin) > bytesMax;
	});
}

/** Long keys can share a record in `latest`, so only their copy in `history` counts. */
function tombstoneBytesMin({ length }: Uint8Array): number {
	return length > SHORT_KEY_BYTES_MAX ? length : TOMBSTONE_BYTES_MIN + 2 * length;
}

/** The ranges of a transaction may overlap, but each key is deleted only once. */
function disjointDeletions(operations: readonly SizedOperation[]): readonly SizedOperation[] {
	const ranges = operations.flatMap((each) => (each.kind === 'delete_range' && hasRangeDeletion(each) ? toInterval(each.key, each.rangeEnd) : []));
	return new IntervalSet(ranges).intervals.map(({ lo, hi }) => ({ kind: 'delete_range', key: lo, rangeEnd: hi ?? OPEN_END, prevKv: false }));
}
