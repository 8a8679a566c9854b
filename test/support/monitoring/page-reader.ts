/**
 * A process that reads dashboard event streams and only counts their bytes. page-readers.ts starts it with the URLs as arguments. It responds to any
 * IPC message with the byte count of each stream.
 */
import { request } from 'node:http';

const bytes = process.argv.slice(2).map((url, i) => {
	const call = request(url, { agent: false }, (response) => {
		response.on('data', (part: Buffer) => {
			bytes[i] = (bytes[i] ?? 0) + part.length;
		});
	});
	call.on('error', (error) => {
		throw error;
	});
	call.end();
	return 0;
});

process.on('message', () => process.send?.(bytes));
