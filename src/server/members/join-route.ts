/**
 * /join/ID, where a new machine exchanges its join token for an invitation: the data that it needs to join, stored in a v3 key (base/invitations.ts).
 * ID is the SHA-256 of the token's secret. GET returns the cluster's CA. POST, with the secret as its body, returns the invitation and deletes it.
 * This route never changes the membership: `quorate member add --join`, which requires root, has already added the member.
 */
import { createHash } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { type Admission, INVITATIONS, type Invitation, JOIN_PATH, type JoinSecurity } from '../../base/invitations.ts';
import { parseObject } from '../../base/json.ts';
import { reasonOf } from '../../base/reason.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { MEMBER_IDENTITY } from '../../state/auth/identity.ts';
import { readMarks } from '../../state/history/marks.ts';
import { rangeOf } from '../../state/mvcc/operations.ts';
import { readRange } from '../../state/mvcc/range.ts';
import { decodeKeyValue } from '../../state/mvcc/stored-key-value.ts';
import { callerOf } from '../auth/served-methods.ts';
import { addressOf } from '../calls/connection-caller.ts';
import type { ServiceContext } from '../calls/service-context.ts';
import { LocalKv } from '../concurrency/local-kv.ts';
import { rangeOfPrefix } from '../dashboard/key-queries.ts';
import { readBody } from '../http/body.ts';
import { type HttpRoute, methodRoute, pathOf, sendJson, sendText } from '../http/router.ts';

/** The format of both the ID in the path and the secret in the body. */
const HASH = /^[0-9a-f]{64}$/;
const BODY_BYTES_MAX = 256;
const NOT_FOUND =
	'invitation not found: the join token was already used or has expired. For a new one, repeat `quorate member add --join`, or interrupt and repeat `quorate member replace`\n';

export interface JoinPorts {
	/** Options that are passed on to the joining member. */
	readonly options: Admission['options'];
	/** Reads the current CA files and revocation lists. Throws if one is unusable. */
	readonly security: () => JoinSecurity;
	readonly logger: Logger;
}

export function joinRoute(context: ServiceContext, ports: JoinPorts): HttpRoute {
	return methodRoute(['GET', 'POST'], JOIN_PATH, (request, response) => {
		const call = { isOver: false, fail: (_status: number, text: string) => sendText(response, 503, `${text}\n`) };
		const keys = new LocalKv(context, callerOf(MEMBER_IDENTITY), call);
		const id = pathOf(request.url ?? '').slice(JOIN_PATH.length);
		if (!HASH.test(id)) {
			request.resume();
			sendText(response, 404, NOT_FOUND);
		} else if (request.method === 'GET') {
			sendAuthority(keys, id, response);
		} else {
			const restoredRevision = (): number => context.worker.reader.read(readMarks).findLast(({ reason }) => reason === 'restore')?.revision ?? 0;
			admit(keys, { id, restoredRevision, ...ports }, request, response);
		}
	});
}

/** True if the local store has an unused invitation. */
export function hasInvitations({ worker }: Pick<ServiceContext, 'worker'>): boolean {
	const { key, rangeEnd } = rangeOfPrefix(new TextEncoder().encode(INVITATIONS));
	const found = worker.reader.read((view) => readRange(view, { ...rangeOf(key, rangeEnd), countOnly: true }));
	return found.kind === 'range' && found.count > 0;
}

function sendAuthority(keys: LocalKv, id: string, response: ServerResponse): void {
	keys.linearizable(rangeOf(keyOf(id)), ({ kvs: [found] }) => {
		respond(response, found === undefined ? null : decodeKeyValue(found).value, ({ authority }) => ({ authority }));
	});
}

interface JoinRequest extends JoinPorts {
	readonly id: string;
	/** The revision that the last restore brought back. The token of an invitation up to it may have been used after the backup. */
	readonly restoredRevision: () => number;
}

function admit(keys: LocalKv, join: JoinRequest, request: IncomingMessage, response: ServerResponse): void {
	const { id, logger } = join;
	readBody(request, BODY_BYTES_MAX, (body) => {
		const proof = body?.toString('latin1') ?? '';
		if (!HASH.test(proof) || createHash('sha256').update(Buffer.from(proof, 'hex')).digest('hex') !== id) {
			sendText(response, 403, 'invalid join token\n');
			return;
		}
		// Read the settings before consuming the token, so that on failure the client can try another member.
		const settings = settingsFor(join);
		if (settings === null) {
			sendText(response, 503, 'this member cannot read its CA files or revocation lists: see its log\n');
			return;
		}
		// The token would be wasted if the deletion were committed after the client has given up. So wait for a quorum first.
		keys.linearizable(rangeOf(keyOf(id)), () => {
			if (!request.socket.writable) {
				return;
			}
			keys.txn({ success: [{ request_delete_range: { key: keyOf(id), prev_kv: true } }] }, ({ responses }) => {
				const deleted = responses?.[0]?.response_delete_range?.prev_kvs ?? [];
				const taken = deleted.find(({ mod_revision }) => Number(mod_revision) > join.restoredRevision());
				logger.log('info', taken === undefined ? 'rejected a used or expired join token' : 'a join token was used', {
					'remote-addr': addressOf(request.socket),
				});
				respond(response, taken?.value ?? null, (invitation) => ({ ...invitation, ...settings }));
			});
		});
	});
}

function settingsFor({ options, security, logger }: JoinRequest): Pick<Admission, 'options' | 'security'> | null {
	try {
		return { options, security: security() };
	} catch (error) {
		logger.log('error', 'failed to read the CA files or revocation lists for a new member', { error: reasonOf(error) });
		return null;
	}
}

function respond(response: ServerResponse, value: Uint8Array | null, toBody: (invitation: Invitation) => Partial<Admission>): void {
	const invitation = value === null ? null : readInvitation(value);
	if (invitation === null) {
		sendText(response, 404, NOT_FOUND);
	} else {
		sendJson(response, 200, JSON.stringify(toBody(invitation)));
	}
}

/** Returns null if the value is not an invitation, which can happen because any client with write access can overwrite the key. */
function readInvitation(value: Uint8Array): Invitation | null {
	const { authority, sealed } = parseObject(Buffer.from(value).toString('utf8')) ?? {};
	return typeof sealed === 'string' && (typeof authority === 'string' || authority === null) ? { authority, sealed } : null;
}

function keyOf(id: string): Uint8Array {
	return Buffer.from(INVITATIONS + id);
}
