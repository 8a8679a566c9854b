/** Selects the source of S3 credentials that --backup-s3-auth names. If that source fails, no other source is tried. */
import { unreachable } from '../../../base/assert.ts';
import type { BackupTargetSettings } from '../../../config/settings/backups.ts';
import { CredentialCache } from './credential-cache.ts';
import { type CredentialService, readToken, requestCredentials } from './credential-service.ts';
import { type Credentials, type Environment, readCredentials } from './credentials.ts';
import { podIdentityService } from './pod-identity.ts';
import { webIdentityService } from './web-identity.ts';

export interface CredentialSource {
	/** Validates the variables and files, without sending a request. */
	check(): Promise<unknown>;
	get(): Promise<Credentials>;
	/** Reports that S3 has rejected these credentials, so that `get` does not return them from a cache. */
	discard(credentials: Credentials): void;
}

/** Never throws: invalid variables and files are reported by `check` and `get`. */
export function credentialSource(settings: BackupTargetSettings, environment: Environment): CredentialSource {
	const { s3Auth: auth, s3CredentialsFile: path } = settings;
	switch (auth) {
		case 'access-key':
		case 'session-token': {
			const read = (): Promise<Credentials> => readCredentials({ path, isTemporary: auth === 'session-token' }, environment);
			return { check: read, get: read, discard: () => {} };
		}
		case 'web-identity':
			return fromService(() => webIdentityService(settings, environment));
		case 'pod-identity':
			return fromService(() => podIdentityService(environment));
		default:
			return unreachable(auth);
	}
}

function fromService(service: () => CredentialService): CredentialSource {
	const cache = new CredentialCache({ request: async () => requestCredentials(service()), now: () => Date.now() });
	return { check: async () => readToken(service()), get: () => cache.get(), discard: (credentials) => cache.discard(credentials) };
}
