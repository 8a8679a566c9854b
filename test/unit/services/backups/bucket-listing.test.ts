/** Listings from S3 services and proxies that page or fail in unusual ways, each simulated by a mock. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { openTarget } from '../../../../src/services/backups/targets/open.ts';
import { type BucketResponse, type BucketRule, refusal, startBucketMock } from '../../../support/backups/bucket-mock.ts';

const ENVIRONMENT = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };
const NAMES = ['a', 'b', 'c', 'd', 'e'];
const PAGE_OBJECTS = 2;
/** Ends a listing that would otherwise never end. */
const REQUESTS_MAX = 20;

async function list(rule: BucketRule): Promise<readonly string[]> {
	const mock = await startBucketMock((request, serve) => (mock.requests.length > REQUESTS_MAX ? refusal(400, 'TooManyPages') : rule(request, serve)));
	const settings = { target: 's3://bucket', keyFile: '', s3Endpoint: mock.endpoint, s3Region: 'us-east-1', s3CredentialsFile: '' };
	const { target } = await openTarget({ ...settings, s3Auth: 'access-key', s3UrlStyle: 'path' }, ENVIRONMENT);
	return (await target.list('')).map(({ name }) => name);
}

function ok(body: string): BucketResponse {
	return { status: 200, body };
}

/** `next` returns the element that leads to the page after the given name. */
function pageAfter(after: string | null | undefined, next: (last: string) => string = () => ''): BucketResponse {
	const remaining = NAMES.filter((name) => name > (after ?? ''));
	const names = remaining.slice(0, PAGE_OBJECTS);
	const isTruncated = remaining.length > names.length;
	const contents = names.map((name) => `<Contents><Key>${name}</Key><Size>1</Size></Contents>`).join('');
	return ok(
		`<ListBucketResult><IsTruncated>${isTruncated}</IsTruncated>${isTruncated ? next(names.at(-1) ?? '') : ''}${contents}</ListBucketResult>`,
	);
}

const withToken = (last: string): string => `<NextContinuationToken>${last}</NextContinuationToken>`;
const withMarker = (last: string): string => `<NextMarker>${last}</NextMarker>`;

const PAGINGS: Readonly<Record<string, BucketRule>> = {
	'returns tokens': ({ query }) => pageAfter(query.get('continuation-token'), withToken),
	'takes its NextMarker as a token': ({ query }) => pageAfter(query.get('continuation-token'), withMarker),
	'omits the token': ({ query }) => pageAfter(query.get('start-after')),
	'has only the first API, with NextMarker': ({ query }) => pageAfter(query.get('marker'), withMarker),
	'has only the first API, without NextMarker': ({ query }) => pageAfter(query.get('marker')),
	// The signature covers the query as it is sent, and a service compares it with that of the fully escaped query.
	"checks the signature of a token with !'()*": ({ query, url }) =>
		/[!'()*]/.test(url)
			? refusal(403, 'SignatureDoesNotMatch')
			: pageAfter(query.get('continuation-token')?.[0], (last) => withToken(`${last}!'()*`)),
};

const EMPTY_LISTINGS = [
	'<?xml version="1.0"?>\n<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/"/>',
	'<ListBucketResult><Name>bucket</Name></ListBucketResult>\n',
	'<listBucketResult><isTruncated>false</isTruncated></listBucketResult>',
	'<s3:ListBucketResult xmlns:s3="s3"><Name>bucket</Name></s3:ListBucketResult>',
];

const FAILURES: Readonly<Record<string, readonly [BucketResponse, RegExp]>> = {
	'HTML with status 200': [ok('<html><body>Sign in</body></html>'), /200 with a body that is not a complete listing/],
	'an error with status 200': [refusal(200, 'InternalError'), /200 with the error InternalError/],
	"a proxy's page with status 404": [{ status: 404, body: '<html>Not Found</html>' }, /404 with a body that is not a complete listing/],
	NoSuchBucket: [refusal(404, 'NoSuchBucket'), /the bucket does not exist/],
	'a listing that was cut short': [ok('<ListBucketResult><Contents><Key>a</Key></Contents>'), /not a complete listing/],
	'a first page without a token, whatever the request': [pageAfter(null), /truncated after 2 objects/],
	'a first page with a token, whatever the request': [pageAfter(null, withToken), /truncated after 2 objects/],
};

// The tests run concurrently, because several of them wait for retries.
describe('backups: bucket listing', { concurrency: true }, () => {
	for (const [what, rule] of Object.entries(PAGINGS)) {
		test(`backups: bucket listing: it is complete if the service ${what}`, async () => {
			assert.deepEqual(await list(rule), NAMES);
		});
	}

	for (const [what, [response, message]] of Object.entries(FAILURES)) {
		test(`backups: bucket listing: it fails if the service returns ${what}`, async () => {
			await assert.rejects(
				list(() => response),
				{ kind: 'away', message },
			);
		});
	}

	for (const status of [200, 404, 408]) {
		test(`backups: bucket listing: it is retried after an error with status ${status}`, async () => {
			let requests = 0;
			const rule: BucketRule = ({ query }) => (++requests === 2 ? refusal(status, 'Failed') : pageAfter(query.get('continuation-token'), withToken));
			assert.deepEqual(await list(rule), NAMES);
		});
	}

	test('backups: bucket listing: NoSuchKey means an empty listing only on the first page', async () => {
		assert.deepEqual(await list(() => refusal(404, 'NoSuchKey')), []);
		const onSecondPage: BucketRule = ({ query }) => (query.has('continuation-token') ? refusal(404, 'NoSuchKey') : pageAfter(null, withToken));
		await assert.rejects(list(onSecondPage), /404 with the error NoSuchKey/);
	});

	test('backups: bucket listing: each form of an empty listing is accepted', async () => {
		for (const body of EMPTY_LISTINGS) {
			assert.deepEqual(await list(() => ok(body)), []);
		}
	});
});
