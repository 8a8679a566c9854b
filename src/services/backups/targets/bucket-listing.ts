/**
 * Lists the objects of a bucket, page by page. s3mini's own loop takes any response with status 200 for a listing, ends at a truncated page that has
 * no token, and never ends if the service ignores the token. An incomplete listing would hide backups from a restore and from the retention.
 */
import { TargetError } from './error.ts';

export interface ListedObject {
	readonly Key: string;
	readonly Size: number;
	readonly LastModified: Date;
}

type Query = Readonly<Record<string, string>>;

/** The private methods through which s3mini requests and parses one page. */
export interface PageReader {
	_signedRequest(method: 'GET', path: string, options: { readonly query: Query; readonly tolerated: readonly number[] }): Promise<Response>;
	_parseListObjectsResponse(xml: string): { readonly objects: readonly ListedObject[]; readonly continuationToken?: string };
}

const PAGE_OBJECTS = 1_000;
const PAGES_MAX = 100_000;
/** The end of the root element, which a response that was cut short lacks too. */
const LISTING_END = /<\/(\w+:)?ListBucketResult\s*>|<(\w+:)?ListBucketResult(\s[^>]*)?\/>/i;
const EMPTY_LISTING = '<ListBucketResult></ListBucketResult>';
const TRUNCATED = /<IsTruncated(\s[^>]*)?>\s*true\s*</i;

/** Returns null if the bucket does not exist. `location` names the bucket in errors. */
export async function listObjects(
	client: PageReader,
	{ prefix, location }: { readonly prefix: string; readonly location: string },
): Promise<readonly ListedObject[] | null> {
	const found = new Map<string, ListedObject>();
	const tokens = new Set<string>();
	let cursor: Query = {};
	for (let pages = 0; pages < PAGES_MAX; pages++) {
		const query = { 'list-type': '2', 'max-keys': String(PAGE_OBJECTS), ...(prefix === '' ? {} : { prefix }), ...cursor };
		const xml = await requestPage(client, query, pages === 0);
		if (xml === null) {
			return null;
		}
		const { objects, continuationToken: token = '' } = client._parseListObjectsResponse(xml);
		const sizeBefore = found.size;
		for (const object of objects) {
			found.set(object.Key, object);
		}
		if (!TRUNCATED.test(xml)) {
			return [...found.values()];
		}
		const usesMarker = 'marker' in cursor;
		const lastKey = objects.at(-1)?.Key;
		if (!usesMarker && token !== '' && !tokens.has(token)) {
			tokens.add(token);
			cursor = { 'continuation-token': token };
		} else if (lastKey !== undefined && (!usesMarker || found.size > sizeBefore)) {
			// The first version of the API continues after `marker`, and the second after `start-after`.
			cursor = { marker: lastKey, 'start-after': lastKey };
		} else {
			throw new TargetError(
				'away',
				`cannot list ${location}: the listing is truncated after ${found.size} objects, and the service does not continue it`,
			);
		}
	}
	throw new TargetError('away', `cannot list ${location}: the listing has more than ${PAGES_MAX} pages`);
}

/** Returns null if the bucket does not exist. The error for a response that is not a listing is retried, like a lost response. */
async function requestPage(client: PageReader, query: Query, isFirst: boolean): Promise<string | null> {
	const response = await client._signedRequest('GET', '/', { query, tolerated: [404] });
	const xml = await response.text();
	const code = /<Code>(\w{1,64})</.exec(xml)?.[1];
	if (response.status === 404 && code === 'NoSuchBucket') {
		return null;
	}
	// Some services that store objects as files respond like this for a prefix without objects.
	if (response.status === 404 && code === 'NoSuchKey' && isFirst) {
		return EMPTY_LISTING;
	}
	if (response.status === 404 || !LISTING_END.test(xml)) {
		throw new Error(`S3 returned ${response.status} with ${code === undefined ? 'a body that is not a complete listing' : `the error ${code}`}`);
	}
	return xml;
}
