/** Opens the configured backup target. This module is loaded only when backups are used, because it imports the S3 and encryption packages. */
import { resolve } from 'node:path';
import { unreachable } from '../../../base/assert.ts';
import type { BackupTargetSettings } from '../../../config/settings/backups.ts';
import type { BackupTarget } from '../target.ts';
import { BucketTarget } from './bucket.ts';
import { CredentialCache } from './credential-cache.ts';
import { type CredentialService, readToken, requestCredentials } from './credential-service.ts';
import { type CredentialSource, type Credentials, type Environment, readCredentials } from './credentials.ts';
import { DirectoryTarget } from './directory.ts';
import { EncryptedTarget, readKeys } from './encryption.ts';
import { podIdentityService } from './pod-identity.ts';
import { webIdentityService } from './web-identity.ts';

export interface OpenedTarget {
	/** Encrypts and decrypts if a key is configured. */
	readonly target: BackupTarget;
	/** The same target without encryption. */
	readonly raw: BackupTarget;
}

const BUCKET = /^s3:\/\/([^/]+)\/?(.*?)\/*$/;

/** Checks the credentials and key files, but does not contact the target. config/backup-check.ts has already validated the settings. */
export async function openTarget(settings: BackupTargetSettings, environment: Environment = process.env): Promise<OpenedTarget> {
	if (BUCKET.test(settings.target)) {
		await credentialSource(settings, environment).check();
	}
	if (settings.keyFile !== '') {
		await readKeys(settings.keyFile);
	}
	return createTarget(settings, environment);
}

/** Opens the target without reading the credentials and key files. Each operation reads them, so they can be rotated while the member runs. */
export function createTarget(settings: BackupTargetSettings, environment: Environment = process.env): OpenedTarget {
	const { target, keyFile, s3Endpoint: endpoint, s3Region: region, s3UrlStyle: urlStyle } = settings;
	const [isBucket, bucket = '', folder = ''] = BUCKET.exec(target) ?? [];
	const raw =
		isBucket === undefined
			? new DirectoryTarget(resolve(target))
			: new BucketTarget({ endpoint, region, bucket, folder, urlStyle }, credentialSource(settings, environment), environment);
	return { raw, target: keyFile === '' ? raw : new EncryptedTarget(raw, () => readKeys(keyFile)) };
}

/**
 * Selects the source of S3 credentials that --backup-s3-auth names. If that source fails, no other source is tried.
 * Never throws: invalid variables and files are reported by `check` and `get`.
 */
function credentialSource(settings: BackupTargetSettings, environment: Environment): CredentialSource {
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
