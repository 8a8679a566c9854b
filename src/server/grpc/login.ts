/**
 * Auth.Authenticate: exchanges a password for a token. The password is verified on another thread. If the user's credential changes in the meantime,
 * the password is verified again.
 */

import { CODES, GRPC } from '../../base/error-codes.ts';
import { etcdserverpb } from '../../protocol/etcdpb/generated/messages.js';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import type { User } from '../../state/auth/operations.ts';
import type { Access } from '../auth/access.ts';
import { SOURCE_TOKEN_SEPARATOR } from '../auth/callers.ts';
import { decodeFor, failWithCode, headerMessage, type ServiceContext } from './service-context.ts';

const { AuthenticateRequest, AuthenticateResponse } = etcdserverpb;

const RETRIES_MAX = 3;
const decoder = new TextDecoder();

interface LoginRequest {
	readonly name: string;
	readonly password: string;
}

export class Login {
	readonly #context: ServiceContext;
	readonly #access: Access;

	constructor(context: ServiceContext, access: Access) {
		this.#context = context;
		this.#access = access;
	}

	authenticate(request: Uint8Array, call: RpcCall): void {
		const login = decodeFor(call, () => {
			// Copy the fields explicitly. Omitted ones are inherited from the message's prototype, and a spread would lose them.
			const { name, password } = AuthenticateRequest.decode(request);
			return { name, password };
		});
		if (login === null) {
			return;
		}
		this.#context.worker.awaitLinearizable((code) => {
			if (code !== CODES.ok.code) {
				failWithCode(call, code);
			} else if (!call.isOver) {
				this.#verify(login, call, RETRIES_MAX);
			}
		});
	}

	#verify(login: LoginRequest, call: RpcCall, retries: number): void {
		const found = this.#access.readAuth(({ table }) => (table.enabled ? table.user(login.name) : 'off'));
		if (found === 'off') {
			failWithCode(call, CODES.auth_not_enabled.code);
			return;
		}
		if (found?.noPassword === true) {
			this.#refuse(login, call, CODES.no_password_user.code);
			return;
		}
		const storedHash = found === null ? '' : decoder.decode(found.passwordHash);
		const attempt = { ...login, storedHash, remoteAddress: call.remoteAddress };
		this.#access.credentials.verify(attempt, (code) => {
			if (code !== CODES.ok.code || found === null) {
				this.#refuse(login, call, code);
			} else {
				this.#issue(login, found, call, retries);
			}
		});
	}

	#issue(login: LoginRequest, verified: User, call: RpcCall, retries: number): void {
		const { readAuth, tokens } = this.#access;
		const now = readAuth(({ table }) => ({ table, user: table.user(login.name) }));
		if (now.user?.credential !== verified.credential) {
			this.#retry(login, call, retries);
			return;
		}
		tokens.issue(now.user, now.table, (code, token) => {
			if (code === CODES.credential_changed.code) {
				this.#retry(login, call, retries);
			} else if (code === CODES.ok.code) {
				this.#respond(login, token, call);
			} else {
				failWithCode(call, code);
			}
		});
	}

	/** During a migration, the client is also logged in at the etcd cluster, so that its writes can be forwarded under its own name. */
	#respond(login: LoginRequest, ownToken: string, call: RpcCall): void {
		const { migration, worker } = this.#context;
		const succeed = (token: string): void =>
			call.succeed(AuthenticateResponse.encode({ header: headerMessage(this.#context, worker.revision), token }).finish());
		if (migration?.isForwarding !== true) {
			succeed(ownToken);
			return;
		}
		void migration.logIn(login.name, login.password).then(({ code, value }) => {
			if (code === CODES.ok.code) {
				succeed(value === null ? ownToken : `${ownToken}${SOURCE_TOKEN_SEPARATOR}${value}`);
			} else {
				this.#refuse(login, call, code);
			}
		});
	}

	#retry(login: LoginRequest, call: RpcCall, retries: number): void {
		if (retries > 0) {
			this.#verify(login, call, retries - 1);
		} else {
			this.#refuse(login, call, CODES.auth_failed.code);
		}
	}

	#refuse({ name }: LoginRequest, call: RpcCall, code: number): void {
		if (code === CODES.too_many_requests.code) {
			// etcd returns status Unknown for this error. We return ResourceExhausted, which tells the client that it made too many attempts.
			call.fail(GRPC.resourceExhausted, CODES.too_many_requests.text);
			return;
		}
		this.#access.logger.log('warn', 'invalid authentication was requested', { user: name, 'remote-addr': call.remoteAddress });
		failWithCode(call, code);
	}
}
