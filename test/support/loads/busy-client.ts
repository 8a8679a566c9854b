/** A process that overloads one member with puts. Its arguments are the member's URL and the local address to connect from. */

import { RpcError } from '../clients/grpc-client.ts';
import { KvClient } from '../clients/kv-client.ts';

const [url = '', localAddress = ''] = process.argv.slice(2);
const AT_ONCE = 100;
const VALUE = 'x'.repeat(200);
const client = new KvClient(url, null, { localAddress });

async function putForever(number: number): Promise<never> {
	for (let i = 0; ; i++) {
		try {
			await client.put(`busy/${number}/${i % 10}`, VALUE);
		} catch (error) {
			if (!(error instanceof RpcError)) {
				throw error;
			}
		}
	}
}

await Promise.all(Array.from({ length: AT_ONCE }, (_, number) => putForever(number)));
