/**
 * Creates an invitation: the options and certificates that a new machine fetches with its join token (join-token.ts). The invitation is stored
 * encrypted in the cluster until it is fetched or expires. The new member's certificate is issued locally, so no member needs the CA key.
 */

import { readFileSync } from 'node:fs';
import { MILLISECONDS_PER_SECOND, showGoDuration } from '../../../base/duration.ts';
import { INVITATIONS, type Invitation, type JoinCertificates } from '../../../base/invitations.ts';
import { type JoinBundle, makeToken, proofOf, seal, withAuthorityMac, writeToken } from '../../../daemon/join-token.ts';
import { longFromNumber } from '../../../protocol/etcdpb/long-id.ts';
import { addressOptions } from '../../setup/addresses.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { KV, LEASE } from '../methods.ts';
import { clientUrlsOf, initialClusterOf, type NewMember, servingUrls } from './new-member.ts';

export interface Invited {
	readonly token: string;
	/** The client URLs through which the new machine can join. */
	readonly addresses: readonly string[];
	/** Invalidates the token. */
	withdraw(): Promise<void>;
}

const TTL_MILLISECONDS_MIN = 10_000;
const TTL_MILLISECONDS_MAX = 7 * 24 * 3_600_000;

/** Must be called before the cluster is changed. */
export function checkTtl({ flags }: Context): void {
	const ttl = flags.milliseconds('join-ttl');
	if (ttl < TTL_MILLISECONDS_MIN || ttl > TTL_MILLISECONDS_MAX) {
		throw new Failure(EXIT.badArguments, `--join-ttl=${showGoDuration(ttl)}: must be from 10s to 168h`);
	}
}

export async function invite(context: Context, member: NewMember, certificates: JoinCertificates | null): Promise<Invited> {
	const { session, flags } = context;
	const clientUrls = clientUrlsOf(context, member);
	// A member cannot join through a host name that ends in a number, which Node's URL parser rejects.
	const addresses = servingUrls(member.members).filter((url) => URL.canParse(url));
	// A cluster may use TLS only between peers. The new machine then joins over plain HTTP and needs no CA certificate to verify the server.
	const isSecure = addresses.some((url) => url.startsWith('https:'));
	const authority = isSecure ? (certificates?.authority ?? authorityOf(context, clientUrls)) : null;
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
	return { token: writeToken(token), addresses, withdraw: async () => void (await session.call(LEASE.revoke, { ID })) };
}

/** Returns the command to run on the new machine, followed by the settings that the operator must add to that command. */
export function joinLines({ token, addresses }: Invited, leftOut: readonly string[]): readonly string[] {
	const missing =
		leftOut.length === 0
			? []
			: ['', 'These settings are not included. Add them to the command every time you start the member:', ...leftOut.map((line) => `  * ${line}`)];
	return [`  quorate --join ${addresses.join(',')} --join-token ${token}`, ...missing];
}

function optionsOf(member: NewMember, clientUrls: readonly string[], addresses: readonly string[]): JoinBundle['options'] {
	const { name, peerUrls, becomes } = member;
	return {
		...addressOptions({ name, peerUrls, clientUrls }),
		'initial-cluster': initialClusterOf(member),
		'initial-cluster-state': 'existing',
		join: addresses.join(','),
		...(becomes === 'replica' ? { 'join-as': 'learner', 'read-replica': 'true' } : { 'join-as': becomes }),
	};
}

/** Returns the CA certificate from --cacert, or null if there is none or the client URLs are not https. Used when --pki is not given. */
function authorityOf({ flags }: Context, clientUrls: readonly string[]): string | null {
	const file = flags.text('cacert');
	return file !== '' && clientUrls.some((url) => url.startsWith('https:')) ? readFileSync(file, 'utf8') : null;
}
