/**
 * The part of the gate that stands between a stream and its handler, for both kinds of streams (single-request-stream.ts and bidi-stream.ts).
 *
 * A lagging member admits a request under outdated rules, but a stream then goes on to deliver what the member applies later. The admission is
 * therefore provisional until the member has caught up. If the rules have changed in between, the request is checked again before anything more is
 * sent. As in etcd, a change that is made after the request does not affect it.
 */

import { CODES } from '../../base/error-codes.ts';
import type { ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import type { RpcStream, RpcStreamEvents } from '../../protocol/interfaces/rpc-engine.ts';
import type { StreamedMessage } from '../../protocol/interfaces/streamed-message.ts';
import type { AuthTable } from '../../state/auth/auth-table.ts';
import { ANONYMOUS, type Identity } from '../../state/auth/identity.ts';
import type { Failure } from '../grpc/service-context.ts';
import type { Access } from './access.ts';
import type { RequestChecks } from './request-checks.ts';

interface Provisional {
	/** The change count of the auth table under which the requests were admitted. */
	changes: number;
	/** Identifies the user's password in that table. Undefined if the caller did not log in. */
	readonly credential: number | undefined;
	/** Null if they exceeded PROVISIONAL_BYTES_MAX. Any change of the rules then ends the stream, with an error after which clients resume. */
	requests: Uint8Array[] | null;
	bytes: number;
}

const PROVISIONAL_BYTES_MAX = 2 ** 20;
const REQUEST_OVERHEAD_BYTES = 128;

export abstract class GatedStream<Events extends Pick<RpcStreamEvents, 'drained' | 'canceled'>> implements RpcStream, RpcStreamEvents {
	protected readonly checks: RequestChecks;
	/** Null until the handler has been opened. */
	protected events: Events | null = null;
	/** The result of the last successful authentication. */
	protected identity: Identity = ANONYMOUS;
	/** True if the token was rejected when the stream was opened. */
	protected isTokenInvalid = false;
	readonly #stream: RpcStream;
	#isOver = false;
	#provisional: Provisional | null = null;
	#cancelConfirmation: (() => void) | null = null;
	#cancelLeaderless: (() => void) | null = null;

	constructor(checks: RequestChecks, stream: RpcStream) {
		this.checks = checks;
		this.#stream = stream;
	}

	// ---- Interface for the transport

	abstract message(bytes: Uint8Array): void;
	abstract halfClosed(): void;

	drained(): void {
		this.events?.drained();
	}

	canceled(): void {
		if (!this.#isOver) {
			this.#close();
			this.events?.canceled();
		}
	}

	// ---- Interface for the handler

	get isOver(): boolean {
		return this.#isOver;
	}

	get connection(): object {
		return this.#stream.connection;
	}

	get remoteAddress(): string {
		return this.#stream.remoteAddress;
	}

	get certificateName(): string | null {
		return this.#stream.certificateName;
	}

	get isBackedUp(): boolean {
		return this.#stream.isBackedUp;
	}

	get response(): RpcStream['response'] {
		return this.#stream.response;
	}

	metadata(name: string): string | null {
		return this.#stream.metadata(name);
	}

	send(message: Uint8Array): boolean {
		this.#recheck();
		return !this.#isOver && this.#stream.send(message);
	}

	/** One check is enough, because the content of the message is fixed by now. */
	sendStreamed(message: StreamedMessage): boolean {
		this.#recheck();
		if (this.#isOver) {
			message.close();
			return false;
		}
		return this.#stream.sendStreamed(message);
	}

	end(status: number, message: string): void {
		if (!this.#isOver) {
			this.#close();
			this.#stream.end(status, message);
		}
	}

	/** If the token is not cached and would need an asynchronous check, the earlier result stands until the token expires. */
	identify(): Identity | number {
		const found = this.checks.identify(this);
		if (found !== null) {
			return found;
		}
		return this.isTokenInvalid || this.checks.access.callers.hasExpired(this) ? CODES.invalid_auth_token.code : this.identity;
	}

	// ---- Interface for the gate

	/** Ends the stream once the member has had no leader for three election timeouts. */
	requireLeader(worker: Pick<ApiWorker, 'onLeaderless'>): void {
		this.#cancelLeaderless = worker.onLeaderless(() => this.abort(CODES.no_leader));
	}

	/** Ends the stream, and makes the handler release it. */
	protected abort({ grpc, text }: Failure): void {
		if (!this.#isOver) {
			this.end(grpc, text);
			this.events?.canceled();
		}
	}

	protected admitProvisionally(request: Uint8Array): void {
		const { access, permission } = this.checks;
		if (permission === null) {
			return;
		}
		const { table } = access.callers;
		this.#provisional ??= { changes: table.changes, credential: this.#credentialIn(table), requests: [], bytes: 0 };
		this.#provisional.requests?.push(request);
		this.#provisional.bytes += request.length + REQUEST_OVERHEAD_BYTES;
		if (this.#provisional.bytes > PROVISIONAL_BYTES_MAX) {
			this.#provisional.requests = null;
		}
		this.#cancelConfirmation?.();
		this.#cancelConfirmation = access.freshness.onCaughtUp(() => {
			this.#recheck();
			this.#provisional = null;
			this.#cancelConfirmation = null;
		});
	}

	#recheck(): void {
		const { access } = this.checks;
		if (this.#provisional !== null && !this.#isStillPermitted(this.#provisional, access)) {
			this.abort(CODES.auth_unknown);
		}
	}

	#isStillPermitted(provisional: Provisional, access: Access): boolean {
		if (access.readAuth(({ table }) => table.changes) === provisional.changes) {
			return true;
		}
		const table = access.callers.refresh();
		provisional.changes = table.changes;
		if (this.#credentialIn(table) !== provisional.credential) {
			return false;
		}
		const found = this.identify();
		// Any change outdates the revision in a JWT. Only the loss of the permission matters here.
		const current = typeof found === 'number' ? found : { ...found, revision: table.revision };
		return provisional.requests?.every((request) => typeof this.checks.authorize(current, request) !== 'number') ?? false;
	}

	#credentialIn(table: AuthTable): number | undefined {
		return this.identity.isCertificate === true ? undefined : table.user(this.identity.user)?.credential;
	}

	#close(): void {
		this.#isOver = true;
		this.#provisional = null;
		this.#cancelConfirmation?.();
		this.#cancelLeaderless?.();
	}
}
