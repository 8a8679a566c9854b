/** A minimal UDP DNS server (RFC 1035 and 2782) that serves a test's SRV, A and PTR records, and returns NXDOMAIN for all other names. */
import { createSocket, type Socket } from 'node:dgram';
import type { AddressInfo } from 'node:net';

export interface SrvRecord {
	readonly target: string;
	readonly port: number;
}

export interface DnsZone {
	readonly srv: Readonly<Record<string, readonly SrvRecord[]>>;
	/** IPv4 addresses. */
	readonly a: Readonly<Record<string, readonly string[]>>;
}

/** How the server fails: it drops all queries, or responds with SERVFAIL or NXDOMAIN. */
export type DnsFailure = 'silence' | 'SERVFAIL' | 'NXDOMAIN';

const TYPE_A = 1;
const TYPE_PTR = 12;
const TYPE_SRV = 33;
const HEADER_BYTES = 12;
const SERVER_FAILURE = 2;
const NAME_ERROR = 3;
const TTL_SECONDS = 5;

export class DnsServer {
	readonly #socket: Socket;
	readonly #zone: DnsZone;
	/** The queried names, in lower case. */
	readonly queries: string[] = [];
	failure: DnsFailure | null = null;

	private constructor(socket: Socket, zone: DnsZone) {
		this.#socket = socket;
		this.#zone = zone;
		socket.on('message', (query, from) => {
			const response = this.#respond(query);
			if (this.failure !== 'silence') {
				socket.send(response, from.port, from.address);
			}
		});
	}

	static async start(zone: DnsZone, { host = '127.0.0.1', port = 0 } = {}): Promise<DnsServer> {
		const socket = createSocket('udp4');
		await new Promise<void>((resolve) => socket.bind(port, host, resolve));
		return new DnsServer(socket, zone);
	}

	get address(): string {
		const { address, port } = this.#socket.address() as AddressInfo;
		return `${address}:${port}`;
	}

	stop(): void {
		this.#socket.close();
	}

	#respond(query: Buffer): Buffer {
		const { name, end } = readName(query, HEADER_BYTES);
		const type = query.readUInt16BE(end);
		const question = query.subarray(HEADER_BYTES, end + 4);
		this.queries.push(name);
		const srv = this.#zone.srv[name] ?? [];
		const a = this.#zone.a[name] ?? [];
		const names = Object.keys(this.#zone.a).filter((each) => this.#zone.a[each]?.some((address) => reverseName(address) === name));
		const records = { [TYPE_SRV]: srv.map(srvData), [TYPE_A]: a.map(addressData), [TYPE_PTR]: names.map(writeName) };
		const data = this.failure === null ? (records[type] ?? []) : [];
		const isUnknown = this.failure === 'NXDOMAIN' || srv.length + a.length + names.length === 0;
		const header = Buffer.alloc(HEADER_BYTES);
		query.copy(header, 0, 0, 2);
		header.writeUInt16BE(0x8580 | (this.failure === 'SERVFAIL' ? SERVER_FAILURE : isUnknown ? NAME_ERROR : 0), 2);
		header.writeUInt16BE(1, 4);
		header.writeUInt16BE(data.length, 6);
		return Buffer.concat([header, question, ...data.map((each) => record(type, each))]);
	}
}

/** Encodes a resource record whose name is a pointer to the name in the question section. */
function record(type: number, data: Buffer): Buffer {
	const head = Buffer.alloc(HEADER_BYTES);
	head.writeUInt16BE(0xc000 | HEADER_BYTES, 0);
	head.writeUInt16BE(type, 2);
	head.writeUInt16BE(1, 4);
	head.writeUInt32BE(TTL_SECONDS, 6);
	head.writeUInt16BE(data.length, 10);
	return Buffer.concat([head, data]);
}

function srvData({ target, port }: SrvRecord): Buffer {
	const head = Buffer.alloc(6);
	head.writeUInt16BE(port, 4);
	return Buffer.concat([head, writeName(target)]);
}

function addressData(address: string): Buffer {
	return Buffer.from(address.split('.').map(Number));
}

function reverseName(address: string): string {
	return `${address.split('.').reverse().join('.')}.in-addr.arpa`;
}

function readName(bytes: Buffer, start: number): { readonly name: string; readonly end: number } {
	const labels: string[] = [];
	let at = start;
	for (let length = bytes[at] ?? 0; length > 0; length = bytes[at] ?? 0) {
		labels.push(bytes.toString('latin1', at + 1, at + 1 + length).toLowerCase());
		at += 1 + length;
	}
	return { name: labels.join('.'), end: at + 1 };
}

function writeName(name: string): Buffer {
	return Buffer.concat([...name.split('.').map((label) => Buffer.from([label.length, ...Buffer.from(label, 'latin1')])), Buffer.from([0])]);
}
