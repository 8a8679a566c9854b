/**
 * GET /dashboard/events: a stream of server-sent events (SSE) that carries the cluster state once per second (cluster-states.ts). If ?tail= names a
 * key prefix (base64), the stream also carries `tail` events for changes under that prefix (key-tail.ts). ?after=REVISION resumes those events.
 * The page's script also gets `login` events (dashboard-login.ts). Commands such as `top` take every event for a state, so they get none.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { CODES } from '../../base/error-codes.ts';
import type { ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import type { DashboardLogin } from '../../protocol/interfaces/dashboard-login.ts';
import type { TailBatch } from '../../protocol/interfaces/key-tail.ts';
import { AuthTableCache } from '../../state/auth/auth-table.ts';
import { checkRange } from '../../state/auth/check.ts';
import { checkRoot } from '../../state/auth/check-user.ts';
import { ANONYMOUS, type Identity } from '../../state/auth/identity.ts';
import { readStoreState } from '../../state/mvcc/store-state.ts';
import type { AuthFreshness } from '../auth/freshness.ts';
import { isFromScript, isToken } from '../auth/http-users.ts';
import { isV2Only, isV2Root } from '../auth/v2-root.ts';
import { type HttpRoute, methodRoute, parametersOf, sendText } from '../http/router.ts';
import type { ClusterStates } from './cluster-states.ts';
import { rangeOfPrefix } from './key-queries.ts';
import { KeyTail, startAfter } from './key-tail.ts';
import { redact } from './redaction.ts';
import { type LastSent, StateEvents } from './state-events.ts';

/** The limit on open dashboards per API worker. */
const PAGES_MAX = 100;
/** Events are dropped while a dashboard has this many unsent bytes, so that a slow dashboard does not delay anything else. */
const UNSENT_MAX = 2 ** 20;

/** A number is the version of a v3 user's password. */
type Login = number | 'no auth' | 'no user' | 'v2 root' | 'v2 guest';

export interface EventStreams {
	readonly route: HttpRoute;
	/** Ends all streams at shutdown. Dashboards reconnect automatically. */
	close(): void;
}

export function eventStreams(states: ClusterStates, worker: ApiWorker, freshness: Pick<AuthFreshness, 'isKnown'>): EventStreams {
	const tables = new AuthTableCache();
	const pages = new Set<ServerResponse>();
	const whole = new StateEvents((state) => state);
	const redacted = new StateEvents((state) => redact(state, states.scrapes));
	const eventsFor = (identity: Identity): StateEvents => {
		const code = worker.reader.read((view) => checkRoot(tables.of(view), identity));
		return code === CODES.ok.code && freshness.isKnown ? whole : redacted;
	};
	/** The result changes if either kind of auth is enabled, or if the user is deleted or gets another password. */
	const loginOf = (identity: Identity): Login =>
		worker.reader.read((view) => {
			const auth = { view, table: tables.of(view) };
			if (isV2Only(auth)) {
				return isV2Root(auth, identity) ? 'v2 root' : 'v2 guest';
			}
			return auth.table.enabled ? (auth.table.user(identity.user)?.credential ?? 'no user') : 'no auth';
		});
	const openTail = (prefix: string, after: number, response: ServerResponse, identity: Identity): KeyTail => {
		const range = rangeOfPrefix(new Uint8Array(Buffer.from(prefix, 'base64')));
		const login = loginOf(identity);
		let wasPermitted = false;
		const authorize = (): number => {
			if (!freshness.isKnown) {
				return CODES.auth_unknown.code;
			}
			if (loginOf(identity) !== login) {
				return CODES.access_changed.code;
			}
			const code = worker.reader.read((view) => {
				const table = tables.of(view);
				// Any change of users or roles outdates the revision in a JWT. Once the tail is open, only the loss of the permission matters.
				return checkRange(table, wasPermitted ? { ...identity, revision: table.revision } : identity, range);
			});
			wasPermitted ||= code === CODES.ok.code;
			return code;
		};
		const sendTail = (batch: TailBatch): boolean => send(response, Buffer.from(`event: tail\ndata: ${JSON.stringify(batch)}\n\n`));
		const start = startAfter(after, { ...worker.reader.read(readStoreState), revision: worker.revision });
		return new KeyTail(range, start, { worker, authorize, send: sendTail, reconnect: () => response.end() });
	};
	const handle = (request: IncomingMessage, response: ServerResponse, identity: Identity = ANONYMOUS): void => {
		if (pages.size >= PAGES_MAX) {
			sendText(response, 503, `too many open dashboards on this member (limit ${PAGES_MAX})\n`);
			return;
		}
		pages.add(response);
		response.writeHead(200, { 'Content-Type': 'text/event-stream', 'Cache-Control': 'no-store', 'X-Content-Type-Options': 'nosniff' });
		response.flushHeaders();
		let lastSent: LastSent | null = null;
		const login = loginOf(identity);
		const unsubscribe = states.subscribe((state) => {
			// The dashboard reconnects, and is then authenticated again.
			if (login === 'no user' || loginOf(identity) !== login) {
				response.end();
				return;
			}
			const by = eventsFor(identity);
			if (by !== lastSent?.by && isFromScript(request)) {
				const shown: DashboardLogin = { user: userOf(request, identity), isRedacted: by === redacted };
				send(response, Buffer.from(`event: login\ndata: ${JSON.stringify(shown)}\n\n`));
			}
			// A dashboard that misses an event gets the full state next time.
			lastSent = send(response, by.eventOf(state, lastSent)) ? { by, state } : null;
		});
		const query = parametersOf(request.url ?? '/');
		const [prefix, after] = [query.get('tail'), Number(query.get('after'))];
		const tail = prefix === null ? null : openTail(prefix, Number.isSafeInteger(after) && after > 0 ? after : 0, response, identity);
		response.once('close', () => {
			pages.delete(response);
			unsubscribe();
			tail?.close();
		});
	};
	const close = (): void => {
		states.close();
		for (const page of pages) {
			page.end();
		}
	};
	return { route: methodRoute('GET', '/dashboard/events', handle), close };
}

function userOf({ headers: { authorization } }: IncomingMessage, { user, v2Login }: Identity): DashboardLogin['user'] {
	const name = v2Login?.name ?? user;
	if (name === '') {
		return null;
	}
	return { name, method: authorization === undefined ? 'certificate' : isToken(authorization) ? 'token' : 'password' };
}

/** Returns false if the event was dropped because of backpressure. */
function send(response: ServerResponse, event: Buffer): boolean {
	const hasCapacity = response.writableLength < UNSENT_MAX;
	if (hasCapacity && !response.writableEnded) {
		response.write(event);
	}
	return hasCapacity;
}
