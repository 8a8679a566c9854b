/** A model of etcd with revisions, leases and alarms. It never compacts, and has no users. */
import type { Random } from '../../../../src/base/random.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { bigintFromLong, hexFromLong, longFromBigint, longFromHex, longFromNumber } from '../../../../src/protocol/etcdpb/long-id.ts';
import { ALARM } from '../../../../src/state/alarms/table.ts';
import type { NewRecord } from '../../../../src/state/mvcc/record-append.ts';
import { MigratingStore, putRecord, SOURCE } from '../../state/migration/store.ts';

const { ACTIVATE, DEACTIVATE } = pb.AlarmRequest.AlarmAction;

export class EtcdModel {
	revision = 1;
	bytesInUse = 0;
	readonly keys = new Map<string, NewRecord['kv']>();
	readonly leases = new Map<bigint, number>();
	/** The member IDs of the CORRUPT alarms. */
	readonly alarms = new Set<string>();
	/** A planted fault: a disarm removes every alarm. */
	ignoresMemberId = false;
	readonly #history: NewRecord[] = [];
	/** Used only for HashKV. */
	readonly #hashed = new MigratingStore();
	#lastLease = 0n;

	/** One random request of a client. */
	write(random: Random): void {
		if (this.alarms.size > 0) {
			return;
		}
		const [choice, name, main] = [random.below(6), `k${random.below(6)}`, this.revision + 1];
		const lease = [...this.leases.keys()][random.below(this.leases.size + 1)] ?? 0n;
		if (choice === 0) {
			this.leases.set(++this.#lastLease, 10 + random.below(50));
		} else if (choice === 1 && this.leases.delete(lease)) {
			this.#delete([...this.keys].filter(([, kv]) => kv.lease === lease).map(([key]) => key));
		} else if (choice === 2) {
			this.#delete(this.keys.has(name) ? [name] : []);
		} else {
			this.#commit([putRecord(name, main, 0, lease), ...(choice === 3 ? [putRecord('second', main, 1)] : [])]);
		}
	}

	/** Returns a watch response with the events after a revision. */
	eventsAfter(revision: number): Uint8Array {
		const events = this.#history
			.filter(({ main }) => main > revision)
			.map(({ main, tombstone, kv: { key, value, createRevision, version, lease } }) => {
				const numbers = { create_revision: longFromNumber(createRevision), mod_revision: longFromNumber(main), version: longFromNumber(version) };
				return { type: Number(tombstone), kv: { key, value, lease: longFromBigint(lease), ...numbers } };
			});
		return pb.WatchResponse.encode({ events }).finish();
	}

	serve(method: string, request: Uint8Array): { finish(): Uint8Array } {
		const header = { cluster_id: longFromHex(SOURCE.clusterId), revision: longFromNumber(this.revision) };
		switch (method) {
			case 'Range':
				return pb.RangeResponse.encode({ header });
			case 'Status':
				return pb.StatusResponse.encode({ header, version: '3.7.4', leader: longFromNumber(1), dbSizeInUse: longFromNumber(this.bytesInUse) });
			case 'MemberList':
				return pb.MemberListResponse.encode({ header });
			case 'AuthStatus':
				return pb.AuthStatusResponse.encode({ header });
			case 'LeaseLeases':
				return pb.LeaseLeasesResponse.encode({ leases: [...this.leases.keys()].map((id) => ({ ID: longFromBigint(id) })) });
			case 'LeaseTimeToLive': {
				const ttl = this.leases.get(bigintFromLong(pb.LeaseTimeToLiveRequest.decode(request).ID));
				return pb.LeaseTimeToLiveResponse.encode({ TTL: longFromNumber(ttl ?? -1), grantedTTL: longFromNumber(ttl ?? 0) });
			}
			case 'HashKV': {
				const found = this.#hashed.hash(pb.HashKVRequest.decode(request).revision.toNumber(), 1_000);
				return pb.HashKVResponse.encode({ header, hash: found.kind === 'hash_kv' ? found.hash : 0, compact_revision: longFromNumber(-1) });
			}
			case 'Alarm':
				return this.#alarm(pb.AlarmRequest.decode(request));
			default:
				throw new Error(`the model lacks ${method}`);
		}
	}

	#alarm({ action, memberID }: ReturnType<typeof pb.AlarmRequest.decode>): { finish(): Uint8Array } {
		if (action === ACTIVATE) {
			this.alarms.add(hexFromLong(memberID));
		} else if (action === DEACTIVATE && this.ignoresMemberId) {
			this.alarms.clear();
		} else if (action === DEACTIVATE) {
			this.alarms.delete(hexFromLong(memberID));
		}
		return pb.AlarmResponse.encode({ alarms: [...this.alarms].map((id) => ({ memberID: longFromHex(id), alarm: ALARM.corrupt })) });
	}

	#delete(names: readonly string[]): void {
		const empty = { createRevision: 0, modRevision: 0, version: 0, value: Buffer.alloc(0), lease: 0n };
		this.#commit(names.map((name, sub) => ({ main: this.revision + 1, sub, tombstone: true, kv: { key: Buffer.from(name), ...empty } })));
	}

	#commit(records: readonly NewRecord[]): void {
		for (const record of records) {
			const name = Buffer.from(record.kv.key).toString();
			if (record.tombstone) {
				this.keys.delete(name);
			} else {
				this.keys.set(name, record.kv);
			}
			this.#history.push(record);
			this.revision = record.main;
		}
		this.#hashed.append(...records);
	}
}
