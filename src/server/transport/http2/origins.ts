/**
 * Applies the rules of origin-rules.ts to gRPC calls. This is defense in depth: a web page cannot send gRPC's content type without a CORS preflight.
 */

import { GRPC } from '../../../base/error-codes.ts';
import type { RequestHead } from '../../../net/http2/request-head.ts';
import { type ConnectionKind, HOST_ADVICE, mayBeBrowser, type OriginHeaders, type OriginRules } from '../../../net/listeners/origin-rules.ts';
import type { ResponseEnd } from './response.ts';

/** Returns the rejection for a call, or null if the call is allowed. */
export type OriginCheck = (head: RequestHead) => ResponseEnd | null;

export const NO_ORIGIN_CHECK: OriginCheck = () => null;

/** Matches host[:port]. etcd 3.4 and older clients send other values in :authority, such as URLs, which are not checked as host names. */
const NAME = /^[A-Za-z0-9._-]+(:\d+)?$/;

/** Called for each rejected call. */
export type Refused = (path: string, text: string) => void;

/** Creates the check for one connection. Requests on a connection usually share an authority, so the host name check is cached. */
export function makeOriginCheck(rules: OriginRules, route: ConnectionKind, refused: Refused): OriginCheck {
	let lastAuthority: string | null = null;
	let isForeign = false;
	const forbid = ({ path }: RequestHead, message: string): ResponseEnd => {
		refused(path, message);
		return { httpStatus: 403, status: GRPC.permissionDenied, message };
	};
	return (head) => {
		const { authority } = head;
		if (authority !== lastAuthority) {
			lastAuthority = authority;
			isForeign = authority !== null && NAME.test(authority) && rules.isRebindingRisk(authority, route);
		}
		if (isForeign && mayBeBrowser((name) => fieldOf(head, name))) {
			return forbid(head, `authority ${JSON.stringify(authority)} is not a known host name of this member; ${HOST_ADVICE}`);
		}
		const refusal = rules.originRefusal(claimsOf(head));
		return refusal === null ? null : forbid(head, refusal.text);
	};
}

function fieldOf({ fields }: RequestHead, name: string): string | null {
	return fields.find((field) => field.name === name)?.value ?? null;
}

function claimsOf({ method, authority, origin, fetchSite }: RequestHead): OriginHeaders {
	return { method, host: authority, origin, fetchSite, fetchMode: null, fetchDest: null };
}
