/** /v2/members, /v2/machines and etcd 0.4's /v2/leader: lists and changes members, with etcd's status codes and messages. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { hexToId } from '../../base/bytes.ts';
import { CODES, codeRow } from '../../base/error-codes.ts';
import type { ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import type { Identity } from '../../state/auth/identity.ts';
import type { MemberRecord } from '../../state/members/record.ts';
import { list } from '../../state/members/table.ts';
import { readByteString } from '../http/body.ts';
import { allowOnly, type HttpRoute, methodRoute, sendText } from '../http/router.ts';
import type { MemberChanges } from '../members/member-changes.ts';
import type { V2Authorizer } from './auth/authorizer.ts';
import { readCluster } from './cluster-view.ts';
import { type MemberRequest, parseMemberId, parseMemberRequest } from './member-request.ts';
import { forResponse, type ReplyTarget, refuseMessage, send, sendJson, sendKeyError, sendMessage, TEXT_TYPE } from './reply.ts';

const METHODS = ['GET', 'POST', 'DELETE', 'PUT'];
const READ_METHODS = ['GET', 'HEAD'];
/** Large enough for any realistic list of peer URLs. */
const BODY_BYTES_MAX = 65_536;
/** HTTP statuses for a failed member replacement (a quorate extension). These responses include the reason. */
const REPLACEMENT_STATUS: ReadonlyMap<number, number> = new Map([
	[CODES.member_not_voter.code, 409],
	[CODES.member_not_learner.code, 409],
	[CODES.learner_not_ready.code, 409],
	[CODES.not_enough_started.code, 409],
	[CODES.unhealthy.code, 503],
	[CODES.membership_pending.code, 503],
]);

export interface MembersRequest {
	readonly request: IncomingMessage;
	readonly response: ServerResponse;
	readonly worker: ApiWorker;
	readonly authorizer: V2Authorizer;
	readonly changes: MemberChanges;
	/** The path after /v2/members, without its leading slash. */
	readonly subpath: string;
}

interface Change extends MembersRequest, ReplyTarget {
	/** The v3 user on whose behalf the change is made. */
	readonly identity: Identity;
}

/** Responds with all client URLs, sorted, as text. */
export function handleMachines(request: IncomingMessage, response: ServerResponse, worker: ApiWorker): void {
	if (allowOnly(READ_METHODS, request, response)) {
		const { members } = worker.reader.read(readCluster);
		const urls = members.flatMap((member) => member.clientUrls).sort();
		send(response, 200, { 'Content-Type': TEXT_TYPE }, urls.join(', '));
	}
}

/** Responds with the leader's peer URL as text. */
export function v2LeaderRoute(worker: ApiWorker): HttpRoute {
	return methodRoute(READ_METHODS, '/v2/leader', (_request, response) => {
		const { clusterId, members } = worker.reader.read(readCluster);
		const url = members.find(({ slot }) => slot === worker.leaderView.leader)?.peerUrls[0];
		if (url === undefined) {
			sendKeyError({ response, clusterId }, { error: 'leader_election', cause: '' });
		} else {
			send(response, 200, { 'Content-Type': TEXT_TYPE }, url);
		}
	});
}

/** Anyone may list members. Only root may change them. */
export function handleMembers(exchange: MembersRequest): void {
	const { request, response, worker, authorizer } = exchange;
	if (!allowOnly(METHODS, request, response)) {
		return;
	}
	const { clusterId, members } = worker.reader.read(readCluster);
	if (request.method === 'GET') {
		serveGet({ ...exchange, clusterId }, members);
		return;
	}
	authorizer.admit(request, response, 'members', (admission) => {
		if (admission.ok) {
			change({ ...exchange, clusterId, identity: admission.identity });
		} else {
			refuseMessage({ request, response, clusterId }, admission);
		}
	});
}

function change(exchange: Change): void {
	const { request, response, clusterId, subpath } = exchange;
	if (request.method === 'POST') {
		postMember(exchange);
	} else if (subpath === '') {
		request.resume();
		sendText(response, 405, 'Method Not Allowed\n', { 'X-Etcd-Cluster-Id': clusterId });
	} else if (request.method === 'PUT') {
		putMember(exchange);
	} else {
		deleteMember(exchange);
	}
}

function serveGet(exchange: MembersRequest & ReplyTarget, members: readonly MemberRecord[]): void {
	if (exchange.subpath === '') {
		const sorted = members.toSorted((a, b) => (hexToId(a.id) < hexToId(b.id) ? -1 : 1));
		sendJson(exchange, { members: sorted.map(memberJson) });
		return;
	}
	if (exchange.subpath !== 'leader') {
		sendMessage(exchange, 404, 'Not found');
		return;
	}
	const leader = members.find((member) => member.slot === exchange.worker.leaderView.leader);
	if (leader === undefined) {
		sendMessage(exchange, 503, 'During election');
	} else {
		sendJson(exchange, memberJson(leader));
	}
}

function memberJson(member: MemberRecord): object {
	return { id: member.id, name: member.name, peerURLs: member.peerUrls, clientURLs: member.clientUrls };
}

function postMember(exchange: Change): void {
	readRequest(exchange, (parsed) => {
		if (parsed.kind === 'peer_urls') {
			const done = forResponse(exchange.response, (code: number, id: string) => sendAdded(exchange, code, id));
			exchange.changes.add({ peerUrls: parsed.peerUrls, learner: false }, done, exchange.identity);
		} else {
			const done = forResponse(exchange.response, (code: number, id: string) => sendReplaced(exchange, code, { id, replaces: parsed.replaces }));
			exchange.changes.replace(parsed, done, exchange.identity);
		}
	});
}

function sendAdded(exchange: Change, code: number, id: string): void {
	const member = code === CODES.ok.code ? exchange.worker.reader.read(list).find((each) => each.id === id) : undefined;
	if (member === undefined) {
		sendMessage(exchange, ...refusalOf(code, id));
	} else {
		sendJson(exchange, memberJson(member), 201);
	}
}

function sendReplaced(exchange: Change, code: number, { id, replaces }: { readonly id: string; readonly replaces: string }): void {
	const status = REPLACEMENT_STATUS.get(code);
	if (status !== undefined) {
		sendMessage(exchange, status, codeRow(code)?.text ?? '');
		return;
	}
	// The store checks the outgoing member first. If that member does not exist, the error must name it rather than the incoming member.
	const exists = code === CODES.ok.code || exchange.worker.reader.read(list).some((each) => each.id === replaces);
	sendAdded(exchange, code, exists ? id : replaces);
}

function putMember(exchange: Change): void {
	withId(exchange, (id) =>
		readRequest(exchange, (parsed) => {
			if (parsed.kind === 'peer_urls') {
				exchange.changes.update(id, parsed.peerUrls, responderFor(exchange, id), exchange.identity);
			} else {
				sendMessage(exchange, 400, '"replaces" and "promotes" require POST');
			}
		}),
	);
}

function deleteMember(exchange: Change): void {
	withId(exchange, (id) => exchange.changes.remove(id, responderFor(exchange, id), exchange.identity));
}

function responderFor(exchange: Change, id: string): (code: number) => void {
	return forResponse(exchange.response, (code: number) => {
		if (code === CODES.ok.code) {
			send(exchange.response, 204, { 'X-Etcd-Cluster-Id': exchange.clusterId }, '');
		} else {
			sendMessage(exchange, ...refusalOf(code, id));
		}
	});
}

function withId(exchange: Change, work: (id: string) => void): void {
	const id = parseMemberId(exchange.subpath);
	if (id === null) {
		exchange.request.resume();
		sendMessage(exchange, 404, `No such member: ${exchange.subpath}`);
	} else {
		work(id);
	}
}

function readRequest(exchange: Change, work: (parsed: Exclude<MemberRequest, { kind: 'malformed' }>) => void): void {
	const { request } = exchange;
	const type = (request.headers['content-type'] ?? '').split(';', 1)[0]?.trim() ?? '';
	if (type !== 'application/json') {
		request.resume();
		sendMessage(exchange, 415, `Bad Content-Type ${type}, accept application/json`);
		return;
	}
	readByteString(request, BODY_BYTES_MAX, (body) => {
		const parsed = parseMemberRequest(body);
		if (parsed.kind === 'malformed') {
			sendMessage(exchange, 400, parsed.problem);
		} else {
			work(parsed);
		}
	});
}

/** Errors that etcd does not map to an HTTP status, including timeouts, are reported as 500. */
function refusalOf(code: number, id: string): readonly [status: number, message: string] {
	switch (code) {
		case CODES.member_exists.code:
			return [409, 'membership: ID exists'];
		case CODES.peer_url_exists.code:
			return [409, 'membership: peerURL exists'];
		case CODES.member_not_found.code:
			return [404, `No such member: ${id}`];
		case CODES.member_removed.code:
			return [410, `Member permanently removed: ${id}`];
		default:
			return [500, 'Internal Server Error'];
	}
}
