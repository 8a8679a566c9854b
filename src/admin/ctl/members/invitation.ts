/**
 * Creates an invitation: the options and certificates that a new machine fetches with its join token (join-token.ts). The invitation is stored
 * encrypted in the cluster until it is fetched or expires. The new member's certificate is issued locally, so no member needs the CA key.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { MILLISECONDS_PER_SECOND, showGoDuration } from '../../../base/duration.ts';
import { INVITATIONS, type Invitation } from '../../../base/invitations.ts';
import { areSameUrls } from '../../../base/ip-address.ts';
import { reasonOf } from '../../../base/reason.ts';
import { type JoinBundle, MEMBER_NAME, makeToken, proofOf, seal, withAuthorityMac, writeToken } from '../../../daemon/join-token.ts';
import type { etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { longFromNumber } from '../../../protocol/etcdpb/long-id.ts';
import type { AuthorityFacts } from '../../doctor/member/authority.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { memberText } from '../ids.ts';
import { KV, LEASE } from '../methods.ts';
import type { Newcomer } from './missing-settings.ts';

export type Member = pb.Member.$Properties;

export interface NewMember {
	readonly name: string;
	readonly peerUrls: readonly string[];
	/** The replaced member's client URLs if the new member reuses its address, or else null. --client-urls takes precedence. */
	readonly clientUrls: readonly string[] | null;
	/** All members of the cluster, including the new one. */
	readonly members: readonly Member[];
	/** If this is 'voter', the new member promotes itself once it has caught up. A 'replica' is a learner with --read-replica. */
	readonly becomes: 'voter' | 'learner' | 'replica';
}

export interface Invited {
	readonly token: string;
	/** The client URLs through which the new machine can join. */
	readonly addresses: readonly string[];
	readonly newcomer: Newcomer;
	/** Invalidates the token. */
	withdraw(): Promise<void>;
}

const TTL_MILLISECONDS_MIN = 10_000;
const TTL_MILLISECONDS_MAX = 7 * 24 * 3_600_000;
const LOCAL = ['localhost', '127.0.0.1', '::1'];

/** Validates the name, the URLs, --join-ttl and --pki. Must be called before the cluster is changed. */
export async function checkInvitation({ flags }: Context, name: string, peerUrls: readonly string[]): Promise<void> {
	checkUrls('peer-urls', peerUrls);
	checkUrls('client-urls', flags.text('client-urls') === '' ? [] : flags.text('client-urls').split(','));
	if (!MEMBER_NAME.test(name)) {
		throw new Failure(
			EXIT.badArguments,
			`${JSON.stringify(name)}: the name of a member that joins with a token may contain only letters, digits, ".", "-" and "_"`,
		);
	}
	const ttl = flags.milliseconds('join-ttl');
	if (ttl < TTL_MILLISECONDS_MIN || ttl > TTL_MILLISECONDS_MAX) {
		throw new Failure(EXIT.badArguments, `--join-ttl=${showGoDuration(ttl)}: must be from 10s to 168h`);
	}
	const directory = flags.text('pki');
	if (directory !== '' && !existsSync(join(directory, 'ca.crt'))) {
		throw new Failure(EXIT.badArguments, `--pki=${directory}: must be a CA directory that contains ca.crt; see quorate pki --help`);
	}
	const problem = directory === '' ? null : (await readAuthority(directory, name)).problem;
	if (problem !== null) {
		throw new Failure(EXIT.badArguments, `--pki=${directory}: ${problem}`);
	}
}

async function readAuthority(directory: string, name: string): Promise<AuthorityFacts> {
	const { examineAuthority } = await import('../../doctor/examination.ts');
	return examineAuthority(directory, name).catch((error: unknown) => {
		throw new Failure(EXIT.badArguments, `--pki=${directory}: cannot use crl.pem or ${name}.crt: ${reasonOf(error)}`);
	});
}

function checkUrls(flag: string, urls: readonly string[]): void {
	const bad = urls.find((url) => !/^https?:\/\/(\[[0-9A-Fa-f:.]+\]|[^:@/?#\s]+):\d{1,5}$/.test(url) || !URL.canParse(url));
	if (bad !== undefined) {
		throw new Failure(EXIT.badArguments, `--${flag}=${bad}: must be comma-separated URLs such as http://10.0.0.4:2380`);
	}
}

export async function invite(context: Context, member: NewMember): Promise<Invited> {
	const { session, flags } = context;
	const clientUrls = clientUrlsOf(context, member);
	const certificates = await certificatesOf(flags.text('pki'), member.name, [...member.peerUrls, ...clientUrls]);
	const addresses = member.members.filter(({ name }) => name).flatMap(({ clientURLs }) => clientURLs ?? []);
	// A cluster may use TLS only between peers. The new machine then joins over plain HTTP and needs no CA certificate to verify the server.
	const isSecure = addresses.some((url) => url.startsWith('https:'));
	const authority = isSecure ? (certificates?.authority ?? authorityOf(context, clientUrls)) : null;
	const newcomer = { clientUrls, peerUrls: member.peerUrls, hasCertificate: certificates !== null };
	const token = makeToken(member.name, authority);
	const invitation: Invitation = {
		authority: authority === null ? null : withAuthorityMac(authority, token),
		sealed: seal({ options: optionsOf(member, clientUrls, addresses), certificates }, token),
	};
	const seconds = Math.ceil(flags.milliseconds('join-ttl') / MILLISECONDS_PER_SECOND);
	const { ID = null } = (await session.call(LEASE.grant, { TTL: longFromNumber(seconds) })).message;
	await session.call(KV.put, {
		key: Buffer.from(INVITATIONS + proofOf(token).id),
		value: Buffer.from(JSON.stringify(invitation)),
		lease: ID,
	});
	return { token: writeToken(token), addresses, newcomer, withdraw: async () => void (await session.call(LEASE.revoke, { ID })) };
}

/** Returns the command to run on the new machine, followed by the settings that the operator must add to that command. */
export function joinLines({ token, addresses }: Invited, leftOut: readonly string[]): readonly string[] {
	const missing =
		leftOut.length === 0
			? []
			: ['', 'These settings are not included. Add them to the command every time you start the member:', ...leftOut.map((line) => `  * ${line}`)];
	return [`  quorate --join ${addresses.join(',')} --join-token ${token}`, ...missing];
}

function optionsOf(
	{ name, peerUrls, members, becomes }: NewMember,
	clientUrls: readonly string[],
	addresses: readonly string[],
): JoinBundle['options'] {
	const others = members.filter(({ peerURLs }) => !areSameUrls(peerURLs ?? [], peerUrls));
	const listed = others.flatMap(({ ID, peerURLs }) => (peerURLs ?? []).map((url) => `${memberText(ID)}=${url}`));
	return {
		name,
		'initial-advertise-peer-urls': peerUrls.join(','),
		'listen-peer-urls': peerUrls.map(listenUrl).join(','),
		'advertise-client-urls': clientUrls.join(','),
		'listen-client-urls': clientUrls.map(listenUrl).join(','),
		'initial-cluster': [...listed, ...peerUrls.map((url) => `${name}=${url}`)].join(','),
		'initial-cluster-state': 'existing',
		join: addresses.join(','),
		...(becomes === 'replica' ? { 'join-as': 'learner', 'read-replica': 'true' } : { 'join-as': becomes }),
	};
}

/** Returns the listen URL for an advertised URL. A listener cannot bind to a host name, so any name but localhost is replaced by 0.0.0.0 (IPv4 and IPv6). */
function listenUrl(text: string): string {
	const url = new URL(text);
	const host = url.hostname.replace(/^\[(.*)\]$/, '$1');
	return isIP(host) === 0 && host !== 'localhost' ? `${url.protocol}//0.0.0.0:${portOf(url)}` : text;
}

/** Returns the URL's port. The `URL` class omits the scheme's default port, but listeners need an explicit port. */
function portOf({ port, protocol }: URL): string {
	return port || (protocol === 'https:' ? '443' : '80');
}

function clientUrlsOf({ flags }: Context, { peerUrls, clientUrls, members }: NewMember): readonly string[] {
	const given = flags.text('client-urls');
	if (given !== '') {
		return given.split(',');
	}
	if (clientUrls !== null && clientUrls.length > 0) {
		return clientUrls;
	}
	const model = new URL(members.flatMap(({ clientURLs }) => clientURLs ?? [])[0] ?? 'http://localhost:2379');
	return [`${model.protocol}//${new URL(peerUrls[0] ?? '').hostname}:${portOf(model)}`];
}

/** Returns the CA certificate from --cacert, or null if there is none or the client URLs are not https. Used when --pki is not given. */
function authorityOf({ flags }: Context, clientUrls: readonly string[]): string | null {
	const file = flags.text('cacert');
	return file !== '' && clientUrls.some((url) => url.startsWith('https:')) ? readFileSync(file, 'utf8') : null;
}

/** Reads the member's certificate from the --pki directory, issuing it first if necessary. Returns null without --pki. */
async function certificatesOf(directory: string, name: string, urls: readonly string[]): Promise<JoinBundle['certificates']> {
	if (directory === '') {
		return null;
	}
	const at = (file: string): string => join(directory, file);
	if (!existsSync(at(`${name}.crt`))) {
		const hosts = new Set([...urls.map((url) => new URL(url).hostname.replace(/^\[(.*)\]$/, '$1')), ...LOCAL]);
		const args = ['pki', 'issue', 'member', name, '--dir', directory, '--san', [...hosts].join(',')];
		const child = spawn(process.execPath, [process.argv[1] ?? '', ...args], { stdio: ['ignore', 'ignore', 'inherit'] });
		const [code] = await once(child, 'exit');
		if (code !== 0) {
			throw new Failure(EXIT.error, `--pki=${directory}: failed to issue a certificate for ${name}`);
		}
	}
	const read = (file: string): string => readFileSync(at(file), 'utf8');
	const { revocations } = await readAuthority(directory, name);
	return { authority: read('ca.crt'), certificate: read(`${name}.crt`), key: read(`${name}.key`), ...(revocations === null ? {} : { revocations }) };
}
