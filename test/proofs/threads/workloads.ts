/** Closed-loop workloads that saturate one kind of actor. */
import { EventEmitter, once } from 'node:events';
import { connect } from 'node:http2';
import { Driver } from '../../support/loads/driver.ts';
import type { Member } from '../../support/members/member.ts';

export interface Workload {
	/** Resolves to the requests per second, after `seconds` or after `stop`. */
	run(seconds: number): Promise<number>;
	stop(): void;
	close(): void;
}

export type OpenWorkload = (member: Member) => Promise<Workload>;

const KEYS = { prefix: '/keys/', keys: 1_000, valueBytes: 256 };
const CLIENTS = 960;
/** Enough writers that the watch worker always has an event to deliver. */
const WATCHED_KEYS = [...'abcdefgh'];
const CONNECTIONS_PER_KEY = 16;
const WATCHERS_PER_CONNECTION = 500;
const GRPC_HEADER_BYTES = 5;

/** Uses etcd's Go client. */
export function keyRequests(mode: 'get' | 'put', connections = 24): OpenWorkload {
	return async ({ clientUrl }) => {
		const driver = new Driver(1, null);
		await driver.run({ mode: 'connect', endpoints: [clientUrl], connections });
		await driver.run({ mode: 'fill', ...KEYS });
		return {
			run: (seconds) => driver.run({ mode, ...KEYS, clients: CLIENTS, warmup: 1, seconds }).then((result) => result.requests / result.seconds),
			stop: () => driver.stopLoad(),
			close: () => driver.close(),
		};
	};
}

/** Each key has a writer, whose puts wait until all its watchers have the event. */
export const fanOut: OpenWorkload = async (member) => {
	const audiences = await Promise.all(WATCHED_KEYS.map((key) => watchKey(member, key)));
	let until = 0;
	const run = async (seconds: number): Promise<number> => {
		const began = performance.now();
		until = began + 1_000 * seconds;
		let puts = 0;
		const writers = audiences.map(async ({ key, allNotified }) => {
			for (; performance.now() < until; puts++) {
				await Promise.all([allNotified(), member.client.put(key, 'value')]);
			}
		});
		await Promise.all(writers);
		return (1_000 * puts) / (performance.now() - began);
	};
	const stop = (): void => {
		until = 0;
	};
	const close = (): void => {
		for (const session of audiences.flatMap(({ sessions }) => sessions)) {
			session.destroy();
		}
	};
	return { run, stop, close };
};

/** Opens the watchers of a one-letter key. Their responses are only counted, because decoding them would take more CPU than the member uses. */
async function watchKey({ clientUrl }: Member, key: string) {
	// A gRPC message with a WatchRequest that creates one watcher.
	const create = Buffer.from([0, 0, 0, 0, 5, 0x0a, 3, 0x0a, 1, key.charCodeAt(0)]);
	const progress = new EventEmitter();
	let missing = 0;
	const allNotified = (): Promise<unknown> => {
		missing = CONNECTIONS_PER_KEY * WATCHERS_PER_CONNECTION;
		return once(progress, 'complete');
	};
	const sessions = Array.from({ length: CONNECTIONS_PER_KEY }, () => {
		const session = connect(clientUrl);
		const stream = session.request({ ':method': 'POST', ':path': '/etcdserverpb.Watch/Watch', 'content-type': 'application/grpc' });
		stream.write(Buffer.concat(Array(WATCHERS_PER_CONNECTION).fill(create)));
		let unread = Buffer.alloc(0);
		stream.on('data', (chunk: Buffer) => {
			unread = Buffer.concat([unread, chunk]);
			let at = 0;
			while (at + GRPC_HEADER_BYTES <= unread.length && at + GRPC_HEADER_BYTES + unread.readUInt32BE(at + 1) <= unread.length) {
				at += GRPC_HEADER_BYTES + unread.readUInt32BE(at + 1);
				missing -= 1;
			}
			unread = unread.subarray(at);
			if (missing === 0) {
				progress.emit('complete');
			}
		});
		return session;
	});
	await allNotified();
	return { key, sessions, allNotified };
}
