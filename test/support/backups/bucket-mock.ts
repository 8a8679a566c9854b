/** A small in-memory S3 mock, for behaviors and failures of real services that SeaweedFS lacks. It serves one bucket and checks no signatures. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import http, { type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { after } from 'node:test';
import type { CertificateFiles } from '../network/test-pki.ts';

export interface BucketRequest {
	readonly operation: 'list' | 'get' | 'put' | 'delete' | 'begin' | 'part' | 'complete' | 'abort';
	readonly method: string;
	/** The path and the query, as they were sent. */
	readonly url: string;
	readonly path: string;
	readonly key: string;
	readonly query: URLSearchParams;
	readonly headers: IncomingHttpHeaders;
	readonly body: Buffer;
}

/** 'reset' closes the connection without a response. */
export type BucketResponse = { readonly status: number; readonly body: string | Buffer } | 'reset';

/** Decides the response to a request. Calling `serve` executes the request as S3 would. */
export type BucketRule = (request: BucketRequest, serve: () => BucketResponse) => BucketResponse;

export interface BucketMock {
	readonly endpoint: string;
	readonly objects: ReadonlyMap<string, Buffer>;
	readonly requests: readonly BucketRequest[];
}

export function refusal(status: number, code: string): BucketResponse {
	return { status, body: `<?xml version="1.0"?>\n<Error><Code>${code}</Code><Message>refused by the mock</Message></Error>` };
}

/** The server runs until the test ends. */
export async function startBucketMock(
	rule: BucketRule = (_, serve) => serve(),
	tls: CertificateFiles | null = null,
	host = '127.0.0.1',
): Promise<BucketMock> {
	const bucket = new MemoryBucket();
	const requests: BucketRequest[] = [];
	const listener = async (incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> => {
		const request = await readRequest(incoming);
		requests.push(request);
		const response = rule(request, () => bucket.serve(request));
		if (response === 'reset') {
			outgoing.destroy();
		} else {
			outgoing.writeHead(response.status, { etag: '"etag"' }).end(response.body);
		}
	};
	const server =
		tls === null ? http.createServer(listener) : https.createServer({ cert: readFileSync(tls.cert), key: readFileSync(tls.key) }, listener);
	await once(server.listen(0, host), 'listening');
	after(() => server.close().closeAllConnections());
	const endpoint = `${tls === null ? 'http' : 'https'}://${host}:${(server.address() as AddressInfo).port}`;
	return { endpoint, objects: bucket.objects, requests };
}

async function readRequest(incoming: IncomingMessage): Promise<BucketRequest> {
	const { pathname, searchParams: query } = new URL(incoming.url ?? '', 'http://mock');
	const key = pathname.split('/').slice(2).join('/');
	const isUpload = query.has('uploadId');
	const operations: Readonly<Record<string, BucketRequest['operation']>> = {
		GET: key === '' ? 'list' : 'get',
		PUT: isUpload ? 'part' : 'put',
		POST: isUpload ? 'complete' : 'begin',
		DELETE: isUpload ? 'abort' : 'delete',
	};
	const { method = '', url = '' } = incoming;
	return { operation: operations[method] ?? 'get', method, url, path: pathname, key, query, headers: incoming.headers, body: await buffer(incoming) };
}

class MemoryBucket {
	readonly objects = new Map<string, Buffer>();
	/** The parts of unfinished multipart uploads, by key. */
	readonly #uploads = new Map<string, Buffer[]>();

	serve({ operation, key, query, body }: BucketRequest): BucketResponse {
		const ok = (text: string | Buffer = ''): BucketResponse => ({ status: 200, body: text });
		const object = this.objects.get(key);
		const parts = this.#uploads.get(key);
		switch (operation) {
			case 'list':
				return ok(this.#list(query.get('prefix') ?? ''));
			case 'get':
				return object === undefined ? refusal(404, 'NoSuchKey') : ok(object);
			case 'put':
				this.objects.set(key, body);
				return ok();
			case 'delete':
				this.objects.delete(key);
				return { status: 204, body: '' };
			case 'begin':
				this.#uploads.set(key, []);
				return ok('<InitiateMultipartUploadResult><UploadId>upload</UploadId></InitiateMultipartUploadResult>');
			case 'part':
				parts?.splice(Number(query.get('partNumber')) - 1, 1, body);
				return ok();
			case 'complete':
				if (parts === undefined) {
					return refusal(404, 'NoSuchUpload');
				}
				this.objects.set(key, Buffer.concat(parts));
				this.#uploads.delete(key);
				return ok('<CompleteMultipartUploadResult><ETag>"etag"</ETag></CompleteMultipartUploadResult>');
			case 'abort':
				this.#uploads.delete(key);
				return { status: 204, body: '' };
		}
	}

	#list(prefix: string): string {
		const found = [...this.objects].filter(([key]) => key.startsWith(prefix));
		const contents = found.map(([key, { length }]) => `<Contents><Key>${key}</Key><Size>${length}</Size></Contents>`);
		return `<ListBucketResult><IsTruncated>false</IsTruncated>${contents.join('')}</ListBucketResult>`;
	}
}
