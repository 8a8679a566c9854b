/** The description of a member that `member add` or `member replace` is about to add: its name, its URLs and its peers. */
import { areSameUrls } from '../../../base/ip-address.ts';
import { MEMBER_NAME } from '../../../daemon/join-token.ts';
import type { etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { hostsOf, isNetworkUrl, withHost } from '../../setup/addresses.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { memberText } from '../ids.ts';

export type Member = pb.Member.$Properties;

export interface NewMember {
	readonly name: string;
	readonly peerUrls: readonly string[];
	/** The replaced member's client URLs if the new member reuses its address, or else empty. --client-urls takes precedence. */
	readonly clientUrls: readonly string[];
	/** The members that the cluster has when the new one starts. The list may include the new one. */
	readonly members: readonly Member[];
	/** A 'voter' is promoted once it has caught up. A 'replica' is a learner with --read-replica. */
	readonly becomes: 'voter' | 'learner' | 'replica';
}

/** Validates the name and the URLs. */
export function checkNewMember({ flags }: Context, name: string, peerUrls: readonly string[]): void {
	checkUrls('peer-urls', peerUrls);
	checkUrls('client-urls', flags.text('client-urls') === '' ? [] : flags.text('client-urls').split(','));
	if (!MEMBER_NAME.test(name)) {
		throw new Failure(EXIT.badArguments, `${JSON.stringify(name)}: the name of the new member may contain only letters, digits, ".", "-" and "_"`);
	}
}

function checkUrls(flag: string, urls: readonly string[]): void {
	const bad = urls.find((url) => !isNetworkUrl(url));
	if (bad !== undefined) {
		throw new Failure(EXIT.badArguments, `--${flag}=${bad}: must be comma-separated URLs such as http://10.0.0.4:2380`);
	}
}

/** By default, the member serves clients on its peer host, with the scheme and the port of the other members. */
export function clientUrlsOf({ flags }: Context, { peerUrls, clientUrls, members }: NewMember): readonly string[] {
	const given = flags.text('client-urls');
	if (given !== '') {
		return given.split(',');
	}
	const [host = 'localhost'] = hostsOf(peerUrls);
	return clientUrls.length > 0 ? clientUrls : [withHost(servingUrls(members).find(isNetworkUrl) ?? 'http://localhost:2379', host)];
}

/** Returns the client URLs of the members that have started. */
export function servingUrls(members: readonly Member[]): readonly string[] {
	return members.filter(({ name }) => name).flatMap(({ clientURLs }) => clientURLs ?? []);
}

/** Returns the value of --initial-cluster. A member that has no name yet, or no usable one, is listed under its ID. */
export function initialClusterOf({ name, peerUrls, members }: NewMember): string {
	const others = members.filter(({ peerURLs }) => !areSameUrls(peerURLs ?? [], peerUrls));
	const names = [name, ...others.map((member) => member.name)];
	const listed = others.flatMap((member) => {
		const isUsable = MEMBER_NAME.test(member.name ?? '') && names.indexOf(member.name) === names.lastIndexOf(member.name);
		return (member.peerURLs ?? []).map((url) => `${isUsable ? member.name : memberText(member.ID)}=${url}`);
	});
	return [...listed, ...peerUrls.map((url) => `${name}=${url}`)].join(',');
}
