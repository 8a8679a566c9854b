/**
 * Assembles the authentication state of one API worker: cached users and roles, tokens, password verification and the audit log. gRPC, the JSON
 * gateway, the dashboard and the v2 API all share this state.
 */

import { must } from '../../base/assert.ts';
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import type { AuthSettings } from '../../config/settings/auth.ts';
import type { ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { AuthTableCache } from '../../state/auth/auth-table.ts';
import type { Audit } from './audit.ts';
import { type AuthReader, Callers } from './callers.ts';
import { type CredentialPorts, Credentials } from './credentials.ts';
import { AuthFreshness } from './freshness.ts';
import { type JwtPorts, type JwtSigner, JwtTokens } from './jwt-tokens.ts';
import { OpenStreams } from './open-streams.ts';
import { SimpleTokens } from './simple-tokens.ts';
import type { Tokens } from './tokens.ts';
import { V2Root } from './v2-root.ts';

export interface AccessPorts extends CredentialPorts {
	readonly worker: ApiWorker;
	readonly tables: AuthTableCache;
	/** Required for JWT tokens. */
	readonly signer: JwtSigner | null;
	readonly audit: Audit | null;
	readonly randomLetters: (count: number) => string;
	readonly sha256: (text: string) => Uint8Array;
	readonly unixSeconds: () => number;
}

export interface Access {
	readonly freshness: AuthFreshness;
	readonly callers: Callers;
	readonly tokens: Tokens;
	readonly credentials: Credentials;
	readonly v2Root: V2Root;
	readonly streams: OpenStreams;
	/** Runs a function in one read transaction, with the users and roles as of that transaction. */
	readonly readAuth: AuthReader;
	readonly audit: Audit | null;
	readonly logger: Logger;
	/** Must be called after the worker has started and before the first request. */
	begin(): void;
}

export function openAccess(settings: AuthSettings, ports: AccessPorts): Access {
	const { worker, tables, audit, logger } = ports;
	const readAuth: AuthReader = (work) => worker.reader.read((view) => work({ view, table: tables.of(view) }));
	const simple = new SimpleTokens(settings.token.kind === 'simple' ? settings.token.ttlSeconds : 1, { ...ports, readAuth });
	const tokens = settings.token.kind === 'jwt' ? new JwtTokens(settings.token.ttlMs / MILLISECONDS_PER_SECOND, jwtPorts(ports, readAuth)) : simple;
	const freshness = new AuthFreshness(ports);
	const credentials = new Credentials(settings.bcryptCost, ports);
	const v2Root = new V2Root(settings.v2AnonymousAccess, { readAuth, credentials });
	const streams = new OpenStreams({ ...ports, readAuth });
	worker.watches.beforeDelivery(() => streams.check());
	return {
		freshness,
		callers: new Callers(tokens, readAuth, worker, v2Root),
		tokens,
		credentials,
		v2Root,
		streams,
		readAuth,
		audit,
		logger,
		begin: () => {
			freshness.start();
			if (tokens === simple) {
				simple.start();
			}
		},
	};
}

function jwtPorts({ signer, unixSeconds, logger }: AccessPorts, readAuth: AuthReader): JwtPorts {
	return { signer: must(signer, 'a signer for the configured JWT tokens'), unixSeconds, logger, table: () => readAuth(({ table }) => table) };
}
