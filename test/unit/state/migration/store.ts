/** A store on the in-memory engine that executes the steps of a migration. */
import { concatBytes, EMPTY_BYTES } from '../../../../src/base/bytes.ts';
import { executeStep } from '../../../../src/state/migration/execute.ts';
import { encodeRecord } from '../../../../src/state/migration/history-copy.ts';
import { type Migration, readMigration } from '../../../../src/state/migration/record.ts';
import type { DriverStep, Step } from '../../../../src/state/migration/steps.ts';
import { LATEST } from '../../../../src/state/mvcc/latest-tree.ts';
import { LEASES } from '../../../../src/state/mvcc/lease-tree.ts';
import { readLatestKeyValue } from '../../../../src/state/mvcc/range.ts';
import type { NewRecord } from '../../../../src/state/mvcc/record-append.ts';
import { decodeKeyValue } from '../../../../src/state/mvcc/stored-key-value.ts';
import { Subject } from '../mvcc/subject.ts';

export const SOURCE = { clusterId: 'e7cd', endpoints: ['first', 'second'], keyId: '' };
export const START = { kind: 'start', id: 'abcdef0123', source: SOURCE, discardsV2: false } as const;

export function putRecord(key: string, main: number, sub = 0, lease = 0n): NewRecord {
	const kv = { key: Buffer.from(key), createRevision: main, modRevision: main, version: 1, value: Buffer.from(`v${main}`), lease };
	return { main, sub, tombstone: false, kv };
}

export function payloadOf(...records: readonly NewRecord[]): Uint8Array {
	return concatBytes(records.map(encodeRecord));
}

/** Begins in the phase `loading`. */
export class MigratingStore extends Subject {
	constructor() {
		super();
		this.step(START);
	}

	get migration(): Migration {
		return this.engine.read(readMigration) as Migration;
	}

	step(step: Step, payload: Uint8Array = EMPTY_BYTES): string | null {
		return this.write((view, state) => executeStep({ view, state, latest: LATEST }, step, payload));
	}

	/** Executes a step as the current driver, and throws if it is refused. */
	drive(step: DriverStep, payload?: Uint8Array): void {
		const reason = this.step({ ...step, by: this.migration.driver }, payload);
		if (reason !== null) {
			throw new Error(reason);
		}
	}

	append(...records: readonly NewRecord[]): void {
		this.drive({ kind: 'records', after: this.state().revision, part: 0, isPartial: false }, payloadOf(...records));
	}

	keys(): Map<string, NewRecord['kv']> {
		const keys = new Map<string, NewRecord['kv']>();
		this.engine.read((view) =>
			LATEST.scan(view, { lo: EMPTY_BYTES, hi: null, single: false }, (key, latest) => {
				if (!latest.tombstone) {
					keys.set(Buffer.from(key).toString(), decodeKeyValue(Buffer.from(readLatestKeyValue(view, latest))));
				}
				return true;
			}),
		);
		return keys;
	}

	/** Maps IDs to TTLs. */
	leases(): Map<bigint, number> {
		const leases = new Map<bigint, number>();
		this.engine.read((view) => LEASES.scan(view, null, ({ id, ttl }) => leases.set(id, ttl).size > 0));
		return leases;
	}
}
