/** Decides whether a v2 write or quorum read is handled by this member, or redirected to the leader with 307. */
import type { IncomingMessage } from 'node:http';
import { NO_MEMBER } from '../../base/brand.ts';
import { CODES } from '../../base/error-codes.ts';
import type { ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import type { WriteRouting } from './auth/authorizer.ts';
import { readCluster } from './cluster-view.ts';
import { type ReplyTarget, send, sendRaftError } from './reply.ts';

export interface Routed extends ReplyTarget {
	readonly request: IncomingMessage;
	readonly worker: ApiWorker;
}

/**
 * Returns true if this member should handle the request, either as the leader or by forwarding it. Otherwise sends a redirect or an error, and
 * returns false. Requests with an Origin header are never redirected, because browsers may refuse a cross-origin redirect.
 * During an election, it also returns false, and calls `retry` once the new leader is known.
 */
export function acceptOrRedirect({ worker, request, response, clusterId }: Routed, routing: () => WriteRouting, retry: () => void): boolean {
	const { leader } = worker.leaderView;
	const isHere = leader !== NO_MEMBER && leader === worker.selfSlot;
	if (isHere || routing() === 'forward' || request.headers.origin !== undefined) {
		return true;
	}
	if (leader === NO_MEMBER) {
		worker.awaitLeader(Number(request.headers['content-length'] ?? 0), (code) => {
			if (code !== CODES.ok.code) {
				sendRaftError({ response, clusterId }, CODES.no_leader.code);
			} else if (!response.destroyed && !request.socket.destroyed) {
				retry();
			}
		});
		return false;
	}
	const { members } = worker.reader.read(readCluster);
	const urls = members.find((member) => member.slot === leader)?.clientUrls ?? [];
	const url = urls.find((each) => each.startsWith(`${schemeOf(request)}:`)) ?? urls.find((each) => /^https?:/.test(each));
	if (url === undefined) {
		sendRaftError({ response, clusterId }, CODES.no_leader.code);
	} else {
		send(response, 307, { Location: url.replace(/\/+$/, '') + pathAndQuery(request.url ?? '/'), 'X-Etcd-Cluster-Id': clusterId }, '');
	}
	return false;
}

/** Returns the raw target, without the origin of an absolute-form request. */
function pathAndQuery(target: string): string {
	return target.replace(/^https?:\/\/[^/?]*/i, '');
}

/** Returns the scheme of the client's connection, so that a redirect can use the same one. */
export function schemeOf({ socket }: IncomingMessage): 'https' | 'http' {
	return 'encrypted' in socket && socket.encrypted === true ? 'https' : 'http';
}
