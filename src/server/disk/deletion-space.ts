/**
 * Recognizes a deletion that cannot fit on a nearly full disk. A deletion is one LMDB transaction, so it cannot wait for checkpoints to release
 * space. Once it is in the log, it would end the member at every start. The estimate is a lower bound, so that a deletion that fits is not refused.
 */
import { countDeleted, type SizedOperation } from '../../state/lease/deletion-size.ts';
import type { ServicePorts } from '../grpc/service-context.ts';

/** The size of a tombstone in `history` and of its record in `latest`, with LMDB's overhead. Each of them also holds the key. */
const TOMBSTONE_BYTES_MIN = 108;

export function exceedsDiskSpace({ worker, storeSizes }: ServicePorts, operation: SizedOperation): boolean {
	if (!worker.disk.isShort) {
		return false;
	}
	const { fileBytes, usedBytes, diskFreeBytes = null } = storeSizes();
	if (diskFreeBytes === null) {
		return false;
	}
	const bytesMax = diskFreeBytes + fileBytes - usedBytes;
	return worker.reader.read((view) => countDeleted(view, [operation], bytesMax + 1, (key) => TOMBSTONE_BYTES_MIN + 2 * key.length)) > bytesMax;
}
