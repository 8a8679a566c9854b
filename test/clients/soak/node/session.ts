/** Executes the commands of ../session.ts with the library that the first argument names: the npm package etcd3, or quorate's client. */
import { createInterface } from 'node:readline';

interface Library {
	watch(key: string): Promise<void>;
	lease(key: string, ttl: number): Promise<void>;
}

const [libraryName, , urls = '', name = '', password = ''] = process.argv.slice(2);
const endpoints = urls.split(',');

function reportError(key: string, error: unknown): void {
	console.log(`error ${key} ${error}`);
}

async function openEtcd3(): Promise<Library> {
	const { Etcd3 } = await import('etcd3');
	const client = new Etcd3({ hosts: endpoints, auth: { username: name, password } });
	return {
		watch: async (key) => {
			const watcher = client.watch().key(key).watcher();
			watcher.on('put', ({ value }) => console.log(`event ${key} ${value}`));
			watcher.on('error', (error) => reportError(key, error));
		},
		lease: async (key, ttl) => {
			const lease = client.lease(ttl);
			lease.on('lost', (error) => reportError(key, error));
			await lease.put(key).value('held');
		},
	};
}

async function openQuorateClient(): Promise<Library> {
	const { Client } = await import('../../../../src/clients/library/node.ts');
	const client = new Client({ endpoints, user: { name, password } });
	const follow = async (key: string): Promise<void> => {
		for await (const event of await client.watch({ prefix: key })) {
			console.log(`event ${key} ${event.type === 'put' ? event.entry.text : ''}`);
		}
	};
	return {
		watch: async (key) => {
			follow(key).catch((error) => reportError(key, error));
		},
		lease: async (key, ttl) => {
			const lease = await client.lease(ttl);
			lease.signal.addEventListener('abort', () => reportError(key, lease.signal.reason));
			await client.put(key, 'held', { lease });
		},
	};
}

const library = await (libraryName === 'etcd3' ? openEtcd3() : openQuorateClient());
for await (const line of createInterface({ input: process.stdin })) {
	const [command, key = '', ttl] = line.split(' ');
	await (command === 'watch' ? library.watch(key) : library.lease(key, Number(ttl))).catch((error) => reportError(key, error));
	console.log(`done ${key}`);
}
process.exit(0);
