/** Writes the folder of a new cluster: a CA, a certificate for the administrator, and a folder for each member (member-folder.ts). */
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { reasonOf } from '../../base/reason.ts';
import type { Config } from '../../config/config.ts';
import { generateKeyFile } from '../../services/backups/targets/encryption.ts';
import { addressOptions, certificateHosts, listenUrl, type MemberAddresses } from './addresses.ts';
import type { Options } from './config-text.ts';
import { configOf, tlsOptions, writeMemberFolder } from './member-folder.ts';
import { ADMINISTRATOR, AUTHORITY_NAME, createAuthority, makeCertificate, PRIVATE_DIRECTORY, saveCertificate } from './pki-directory.ts';

export interface Founder extends MemberAddresses {
	readonly metricsUrl: string;
}

export interface NewCluster {
	/** The folder to create. */
	readonly directory: string;
	readonly members: readonly Founder[];
	/** Where each member's folder and its data will be on its machine. */
	readonly configDir: string;
	readonly dataDir: string;
	/** The backup target and its S3 options. A credentials file is on this machine, and is copied. */
	readonly backups: Options;
}

export const PKI_FOLDER = 'pki';
export const BACKUP_KEY_FILE = 'backup.key';
const CREDENTIALS_FILE = 's3-credentials';
const HISTORY_RETENTION = '1h';
const LOG_ARCHIVE_INTERVAL = '10s';

/** Returns the members' configurations. Throws if the folder exists. After any other failure, no folder is left. */
export async function writeCluster(cluster: NewCluster): Promise<readonly Config[]> {
	const { directory, members } = cluster;
	const configs = members.map((member) => configOf(optionsOf(cluster, member)));
	const secrets = await secretsOf(cluster.backups);
	mkdirSync(directory, { mode: PRIVATE_DIRECTORY });
	try {
		const pki = join(directory, PKI_FOLDER);
		const authority = await createAuthority(pki, { name: AUTHORITY_NAME, years: null });
		saveCertificate(pki, ADMINISTRATOR, await makeCertificate(authority, { use: 'client', name: ADMINISTRATOR, hosts: [], years: null }));
		for (const member of members) {
			const certified = await makeCertificate(authority, { use: 'member', name: member.name, hosts: certificateHosts(member), years: null });
			saveCertificate(pki, member.name, certified);
			writeMemberFolder(join(directory, member.name), { options: optionsOf(cluster, member), pki, certified, secrets });
		}
	} catch (error) {
		rmSync(directory, { recursive: true, force: true });
		throw error;
	}
	return configs;
}

/**
 * The peers are not restricted by name, because every new name would then require a restart of all members. A client's certificate is still useless on
 * the peer port, because it lists no address.
 */
function optionsOf({ members, configDir, dataDir, backups }: NewCluster, member: Founder): Options {
	const hasBackups = backups['backup-target'] !== undefined;
	return {
		...addressOptions(member),
		'data-dir': dataDir,
		'initial-cluster': members.flatMap(({ name, peerUrls }) => peerUrls.map((url) => `${name}=${url}`)).join(','),
		...tlsOptions(configDir),
		'auto-compaction-retention': HISTORY_RETENTION,
		...backups,
		...(hasBackups ? { 'backup-key-file': join(configDir, BACKUP_KEY_FILE), 'backup-log-interval': LOG_ARCHIVE_INTERVAL } : {}),
		...(backups['backup-s3-credentials-file'] === undefined ? {} : { 'backup-s3-credentials-file': join(configDir, CREDENTIALS_FILE) }),
		'listen-metrics-urls': listenUrl(member.metricsUrl),
	};
}

async function secretsOf(backups: Options): Promise<ReadonlyMap<string, string | Uint8Array>> {
	const secrets = new Map<string, string | Uint8Array>();
	if (backups['backup-target'] !== undefined) {
		secrets.set(BACKUP_KEY_FILE, await generateKeyFile());
	}
	const credentials = backups['backup-s3-credentials-file'];
	try {
		return credentials === undefined ? secrets : secrets.set(CREDENTIALS_FILE, readFileSync(credentials));
	} catch (error) {
		throw new Error(`--backup-s3-credentials-file: ${JSON.stringify(credentials)} must be a readable file on this machine: ${reasonOf(error)}`);
	}
}
