/** Runs members with TLS on their client and peer ports, each with a certificate from a TestPki, and creates clients for them. */
import { makeTempDirectory } from '../cleanup.ts';
import { KvClient } from '../clients/kv-client.ts';
import type { CertificateFiles, TestPki } from '../network/test-pki.ts';
import { clusterSpec, formatInitialCluster, Member, type MemberAddresses, makeAddresses, withFreshPorts } from './member.ts';

export interface SecureMember {
	readonly member: Member;
	readonly addresses: MemberAddresses;
	readonly files: CertificateFiles;
}

export type MoreFlags = (addresses: MemberAddresses) => Readonly<Record<string, string>>;

/** Waits until all members are ready. Both ports require client certificates. */
export function startSecureMembers(
	pki: TestPki,
	names: readonly string[],
	more: MoreFlags = () => ({}),
	env: Readonly<Record<string, string>> = {},
): Promise<readonly SecureMember[]> {
	return withFreshPorts(async () => {
		const plaintext = await makeAddresses(names, makeTempDirectory('secure'));
		const all = plaintext.map((each) => ({ ...each, clientUrl: toHttps(each.clientUrl), peerUrl: toHttps(each.peerUrl) }));
		const initialCluster = formatInitialCluster(all);
		const members: SecureMember[] = [];
		for (const addresses of all) {
			const files = await pki.issue(addresses.name);
			const flags = { ...securityFlags(files, pki.ca), ...more(addresses) };
			members.push({ addresses, files, member: new Member(clusterSpec(addresses, { flags, env }, initialCluster), addresses) });
		}
		try {
			await Promise.all(members.map(({ member }) => member.start()));
		} catch (error) {
			await endMembers(members);
			throw error;
		}
		return members;
	});
}

export function securityFlags({ cert, key }: CertificateFiles, ca: string): Readonly<Record<string, string>> {
	return {
		'cert-file': cert,
		'key-file': key,
		'client-cert-auth': 'true',
		'trusted-ca-file': ca,
		'peer-cert-file': cert,
		'peer-key-file': key,
		'peer-client-cert-auth': 'true',
		'peer-trusted-ca-file': ca,
	};
}

export function clientOf({ addresses }: SecureMember, pki: TestPki, files: CertificateFiles): KvClient {
	return new KvClient(addresses.clientUrl, pki.clientTls(files));
}

export async function endMembers(members: readonly { readonly member: Member }[]): Promise<void> {
	for (const { member } of members) {
		member.client.close();
	}
	await Promise.all(members.filter(({ member }) => member.isRunning).map(({ member }) => member.kill()));
}

export function toHttps(url: string): string {
	return url.replace(/^http:/, 'https:');
}
