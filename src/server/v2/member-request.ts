/**
 * Parses the body of a /v2/members request. In etcd it contains only peer URLs. `replaces` and `promotes` are quorate extensions that let a new
 * member or a promoted learner replace another member in one step.
 */

import { isStringArray, type JsonObject, parseObject } from '../../base/json.ts';
import type { IncomingMember } from '../members/member-changes.ts';
import { parsePeerUrls } from '../members/peer-urls.ts';

export type MemberRequest =
	| { readonly kind: 'peer_urls'; readonly peerUrls: readonly string[] }
	| { readonly kind: 'replacement'; readonly incoming: IncomingMember; readonly replaces: string }
	| { readonly kind: 'malformed'; readonly problem: string };

const HEX_ID = /^[0-9a-fA-F]{1,16}$/;
const NO_JSON = 'the body must be JSON such as {"peerURLs":["http://10.0.0.1:2380"]}';

/** Returns the ID in the canonical form that responses use, or null if it is invalid. */
export function parseMemberId(text: string): string | null {
	return HEX_ID.test(text) ? BigInt(`0x${text}`).toString(16) : null;
}

/** `body` has one character per byte (latin1). It is null if the request body was too long. */
export function parseMemberRequest(body: string | null): MemberRequest {
	const fields = body === null ? null : parseObject(Buffer.from(body, 'latin1').toString('utf8'));
	if (fields === null) {
		return malformed(NO_JSON);
	}
	const { peerURLs, replaces, promotes } = fields;
	if (promotes !== undefined) {
		return parsePromotion(fields);
	}
	// A missing list is treated as empty, as in Go.
	const urls = peerURLs ?? [];
	if (!isStringArray(urls)) {
		return malformed(NO_JSON);
	}
	const parsed = parsePeerUrls(urls);
	if (!parsed.ok) {
		return malformed(parsed.problem);
	}
	const { urls: peerUrls } = parsed;
	return replaces === undefined ? { kind: 'peer_urls', peerUrls } : replacement({ peerUrls }, replaces);
}

function parsePromotion({ peerURLs, replaces, promotes }: JsonObject): MemberRequest {
	const id = typeof promotes === 'string' ? parseMemberId(promotes) : null;
	if (id === null) {
		return malformed('"promotes" must be the ID of a learner, such as "8e9e05c52164694d"');
	}
	if (peerURLs !== undefined || replaces === undefined) {
		return malformed('"promotes" requires "replaces" and cannot be combined with "peerURLs"');
	}
	return replacement({ promotes: id }, replaces);
}

function replacement(incoming: IncomingMember, replaces: unknown): MemberRequest {
	const id = typeof replaces === 'string' ? parseMemberId(replaces) : null;
	return id === null
		? malformed('"replaces" must be the ID of a member, such as "8e9e05c52164694d"')
		: { kind: 'replacement', incoming, replaces: id };
}

function malformed(problem: string): MemberRequest {
	return { kind: 'malformed', problem };
}
