/** Support for discovery tests: quorate or etcd members without a static member list, discovery tokens, and starts that must fail. */
import { makeTempDirectory, removeTempDirectory } from '../cleanup.ts';
import { type Ended, NotReadyError } from '../processes/server-process.ts';
import { clusterSpec, etcdSpec, Member, makeAddresses } from './member.ts';

export interface DiscoveredOptions {
	readonly flags: Readonly<Record<string, string>>;
	readonly env?: Readonly<Record<string, string>>;
	readonly system?: 'quorate' | 'etcd';
}

/** Creates the members without starting them. */
export async function makeMembers(names: readonly string[], { flags, env = {}, system = 'quorate' }: DiscoveredOptions): Promise<readonly Member[]> {
	const directory = makeTempDirectory('discovered');
	const spec = system === 'etcd' ? etcdSpec : clusterSpec;
	return (await makeAddresses(names, directory)).map((addresses) => new Member(spec(addresses, { flags, env }, ''), addresses));
}

/** Kills the members and removes their data. */
export async function destroyMembers(members: readonly Member[]): Promise<void> {
	for (const member of members) {
		member.client.close();
		if (member.isRunning) {
			await member.kill();
		}
		removeTempDirectory(member.dataDir);
	}
}

/** Starts a member that must refuse to start, and returns how it exited. */
export async function startExpectingFailure(member: Member): Promise<Ended> {
	try {
		await member.start();
	} catch (error) {
		if (error instanceof NotReadyError) {
			return error.ended;
		}
		throw error;
	}
	throw new Error(`${member.name} started, but was expected to fail`);
}

/** Creates a discovery token manually, as in the classic guide, by writing the cluster size to a v2 key. Returns the token's URL. */
export async function putToken(serviceUrl: string, token: string, size: number): Promise<string> {
	const url = `${serviceUrl}/v2/keys/discovery/${token}`;
	const response = await fetch(`${url}/_config/size`, { method: 'PUT', body: new URLSearchParams({ value: String(size) }) });
	if (response.status !== 201) {
		throw new Error(`failed to create the token: ${response.status} ${await response.text()}`);
	}
	return url;
}

/** Returns the sorted member names that this member reports. */
export async function memberNamesFrom(member: Member): Promise<readonly string[]> {
	const response = (await (await fetch(`${member.clientUrl}/v2/members`)).json()) as { readonly members: readonly { readonly name: string }[] };
	return response.members.map(({ name }) => name).sort();
}
