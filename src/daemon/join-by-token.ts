/**
 * Joins a cluster with --join and --join-token. At first boot, the member exchanges the token for options and certificates, and saves them in the
 * data directory. At every startup, the saved options are merged into the configuration. Local settings take precedence.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { FatalError } from '../base/exit-codes.ts';
import { type Admission, JOIN_PATH, JOINED_FILE, WITH_SECURITY } from '../base/invitations.ts';
import { reasonOf } from '../base/reason.ts';
import type { Configured } from '../config/load.ts';
import { type HttpOptions, type HttpRequest, readPage, sendRequest } from '../net/http1/client.ts';
import { requireWritableDirectory } from '../storage/data-dir/data-directory.ts';
import { hasJoined, JOINED_CERTIFICATES, writeJoined } from '../storage/data-dir/joined-file.ts';
import { IDENTITY_FILE } from '../storage/data-dir/member-identity.ts';
import { authorityMatching, type JoinToken, proofOf, readToken, unseal } from './join-token.ts';
import { resolveSecurity } from './preflight/join-security.ts';
import { directoryOf, textOf, withJoined } from './preflight/joined.ts';

const TIMEOUT_MILLISECONDS = 10_000;
/** Enough for two CA files of 4 MiB and two revocation lists of 16 MiB, encoded as PEM. */
const RESPONSE_BYTES_MAX = 64 * 2 ** 20;
const ADDRESSES_MAX = 32;

/** Adds the settings received with a join token to the configuration. Returns it unchanged if the member does not use a token. */
export async function resolveJoin(configured: Configured): Promise<Configured> {
	const text = textOf(configured, 'join-token');
	const token = text === '' ? null : readToken(text);
	if (text !== '' && token === null) {
		throw new FatalError('bad_config', '--join-token: must be the complete token that `quorate member add --join` printed: NAME:SECRET...');
	}
	const given = textOf(configured, 'name');
	const directory = directoryOf(configured);
	const hasIdentity = existsSync(join(directory, IDENTITY_FILE));
	if (token !== null && given !== '' && given !== token.name && !hasIdentity) {
		throw new FatalError('bad_config', `--name: ${JSON.stringify(given)} must match the name in the join token, ${JSON.stringify(token.name)}`);
	}
	if (!hasJoined(directory)) {
		if (hasIdentity) {
			if (token !== null && given === '') {
				// Refuse to start. Otherwise the member would serve this data without the certificates and access rules that it received when it joined.
				const remedy = `If you restored it, copy ${JOINED_FILE} and ${JOINED_CERTIFICATES}/ from the old data directory`;
				throw new FatalError(
					'data_dir_foreign',
					`--data-dir=${directory}: the directory has data, but lacks the settings received with --join-token. ${remedy}`,
				);
			}
			// The member did not join with a token. Like --initial-cluster, the token is ignored after the first boot.
			return configured;
		}
		if (token === null || configured.config.join === '') {
			throw new FatalError(
				'bad_config',
				`--join and --join-token must be used together: ${configured.config.join === '' ? '--join' : '--join-token'} is missing`,
			);
		}
		await fetchInvitation(configured.config.join, token, directory);
	}
	return withJoined(configured, directory);
}

async function fetchInvitation(addresses: string, token: JoinToken, directory: string): Promise<void> {
	const problems: string[] = [];
	for (const address of addresses.split(',').slice(0, ADDRESSES_MAX)) {
		const url = urlOf(address.trim(), token);
		// The token works only once, so it must be possible to save the response.
		requireWritableDirectory(directory);
		const admission = await redeem(url, token).catch((error: unknown) => {
			if (error instanceof FatalError) {
				throw error;
			}
			problems.push(`${url.origin}: ${reasonOf(error)}`);
			return null;
		});
		if (admission !== null) {
			storeInvitation(admission, token, directory, url);
			return;
		}
	}
	// A member that requires client certificates waives that requirement only while an unused join token exists.
	const hint =
		token.fingerprint === null
			? ''
			: '. The token may have been used or may have expired. In either case, members that require client certificates close the connection';
	throw new FatalError('join_failed', `--join: could not redeem the token at any member: ${problems.join('; ')}${hint}`);
}

function storeInvitation(admission: Admission, token: JoinToken, directory: string, from: URL): void {
	const bundle = unseal(admission.sealed, token);
	if (bundle === null) {
		throw new FatalError(
			'join_failed',
			'--join-token: this token cannot decrypt the response from the cluster: create a new token with `quorate member add --join`',
		);
	}
	const { options, files } = resolveSecurity({ admission, ...bundle, isVerified: from.protocol === 'https:' });
	writeJoined(directory, { options }, files);
}

function urlOf(address: string, { fingerprint }: JoinToken): URL {
	const text = address.includes('://') ? address : `${fingerprint === null ? 'http' : 'https'}://${address}`;
	if (!/^https?:\/\//.test(text) || !URL.canParse(text)) {
		throw new FatalError('bad_config', `--join: ${JSON.stringify(address)} must be a member's client URL, or host:port`);
	}
	const url = new URL(text);
	if (fingerprint !== null && url.protocol !== 'https:') {
		throw new FatalError('bad_config', `--join: ${JSON.stringify(address)} must be an https URL, because the token is for a cluster with TLS`);
	}
	return url;
}

/** Sends proof of the token's secret. If the token has a CA fingerprint, the server's certificate must be issued by that CA. */
async function redeem(url: URL, token: JoinToken): Promise<Admission> {
	const { proof, id } = proofOf(token);
	const at = new URL(`${JOIN_PATH}${id}`, url);
	const tls = token.fingerprint === null ? {} : { ca: await fetchAuthority(at, token) };
	return (await requestJson(new URL(WITH_SECURITY, at), { tls, method: 'POST', body: proof })) as Admission;
}

async function fetchAuthority(url: URL, token: JoinToken): Promise<string> {
	// This connection is unverified, so only the CA certificates that the token authenticates are trusted.
	const { authority } = (await requestJson(url, { tls: { rejectUnauthorized: false } })) as Admission;
	const trusted = typeof authority === 'string' ? authorityMatching(authority, token) : null;
	if (trusted === null) {
		throw new FatalError(
			'join_failed',
			`--join: ${url.origin} does not belong to the token's cluster: its CA certificate has a different fingerprint`,
		);
	}
	return trusted;
}

async function requestJson(url: URL, request: HttpRequest & Pick<HttpOptions, 'tls'>): Promise<unknown> {
	const response = await sendRequest(url, { ...request, timeoutMs: TIMEOUT_MILLISECONDS });
	const { status, text } = await readPage(response, { bytesMax: RESPONSE_BYTES_MAX });
	if (status === 200) {
		return JSON.parse(text);
	}
	// A 404 that mentions "invitation" means that the token was rejected. Any other 404 comes from a server that lacks this route, such as etcd.
	if (status === 404 && text.includes('invitation')) {
		throw new FatalError('join_failed', `--join-token: ${url.origin} rejected the token: ${text.trim().slice(0, 200)}`);
	}
	throw new Error(`${status} ${text.trim().slice(0, 200)}`);
}
