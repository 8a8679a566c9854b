/** Opens the configured backup target. This module is loaded only when backups are used, because it imports the S3 and encryption packages. */
import { resolve } from 'node:path';
import type { BackupTargetSettings } from '../../../config/settings/backups.ts';
import type { BackupTarget } from '../target.ts';
import { BucketTarget } from './bucket.ts';
import { credentialSource } from './credential-source.ts';
import type { Environment } from './credentials.ts';
import { DirectoryTarget } from './directory.ts';
import { EncryptedTarget, readKeys } from './encryption.ts';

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
			: new BucketTarget({ endpoint, region, bucket, folder, urlStyle }, credentialSource(settings, environment));
	return { raw, target: keyFile === '' ? raw : new EncryptedTarget(raw, () => readKeys(keyFile)) };
}
