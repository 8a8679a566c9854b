/** The `fields` output format: one line per field. Byte strings are quoted. IDs are decimal unless --hex is set. */
import type Long from 'long';
import type { etcdserverpb, mvccpb } from '../../protocol/etcdpb/generated/messages.js';
import { longFromNumber } from '../../protocol/etcdpb/long-id.ts';
import type { Context } from './command.ts';
import { leaseText, memberText } from './ids.ts';
import { quoted } from './quoted.ts';

const EMPTY = new Uint8Array();
const ZERO = longFromNumber(0);

export class Fields {
	readonly #context: Context;

	constructor(context: Context) {
		this.#context = context;
	}

	get isHex(): boolean {
		return this.#context.flags.isOn('hex');
	}

	unquoted(name: string, value: unknown): void {
		this.#context.out.line(`"${name}" : ${value}`);
	}

	quoted(name: string, value: string | Uint8Array): void {
		this.unquoted(name, quoted(value));
	}

	names(name: string, values: readonly string[]): void {
		this.#context.out.line(`"${name}" :${values.map((value) => ` ${JSON.stringify(value)}`).join('')}`);
	}

	/** Prints a member or cluster ID. */
	id(name: string, value: Long): void {
		this.unquoted(name, this.isHex ? memberText(value) : value.toUnsigned());
	}

	/** Prints a lease ID: signed in decimal, zero-padded in hexadecimal. */
	lease(name: string, value: Long): void {
		this.unquoted(name, this.isHex ? leaseText(value) : value);
	}

	header(header: etcdserverpb.ResponseHeader.$Properties | null | undefined): void {
		const { cluster_id: cluster, member_id: member, revision, raft_term: term } = header ?? {};
		this.id('ClusterID', cluster ?? ZERO);
		this.id('MemberID', member ?? ZERO);
		if (revision?.greaterThan(0)) {
			this.unquoted('Revision', revision);
		}
		this.unquoted('RaftTerm', term ?? 0);
	}

	keyValue(prefix: string, kv: mvccpb.KeyValue.$Properties): void {
		this.quoted(`${prefix}Key`, kv.key ?? EMPTY);
		this.unquoted(`${prefix}CreateRevision`, kv.create_revision ?? 0);
		this.unquoted(`${prefix}ModRevision`, kv.mod_revision ?? 0);
		this.unquoted(`${prefix}Version`, kv.version ?? 0);
		this.quoted(`${prefix}Value`, kv.value ?? EMPTY);
		this.lease(`${prefix}Lease`, kv.lease ?? ZERO);
	}
}
