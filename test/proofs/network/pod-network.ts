/** Gives a member its own network namespace, attached to the bridge of an isolated test process. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { BRIDGE } from '../../helm/network.ts';

export interface PodNetwork {
	readonly namespace: string;
	readonly address: string;
}

let podCount = 0;
let partitionCount = 0;

/** The kernel removes the namespace when the test process exits. */
export function addPodNetwork(address = `192.0.2.${2 + podCount}`): PodNetwork {
	assert.equal(process.pid, 1, 'the test is not isolated');
	if (podCount === 0) {
		// A private mount keeps the names of the namespaces from the rest of the machine.
		mkdirSync('/run/netns', { recursive: true });
		execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', '/run/netns']);
	}
	podCount++;
	const namespace = `pod${podCount}`;
	ip(
		[],
		[`netns add ${namespace}`, `link add ${namespace} type veth peer name eth0 netns ${namespace}`, `link set ${namespace} master ${BRIDGE} up`],
	);
	ip(['-n', namespace], [`address add ${address}/24 dev eth0`, 'link set eth0 up', 'link set lo up']);
	return { namespace, address };
}

function ip(options: readonly string[], commands: readonly string[]): void {
	execFileSync('ip', [...options, '-batch', '-'], { input: `${commands.join('\n')}\n` });
}

/** Drops all packets between the two groups, until the returned function is called. The test process still reaches both. */
export function partitionPods(one: readonly PodNetwork[], other: readonly PodNetwork[]): () => void {
	const nft = ({ namespace }: PodNetwork, input: string) => execFileSync('ip', ['netns', 'exec', namespace, 'nft', '-f', '-'], { input });
	// Each partition has its own table, so that several can overlap.
	const table = `table ip partition${++partitionCount}`;
	const dropFrom = (sources: readonly PodNetwork[]): string => {
		const addresses = sources.map(({ address }) => address).join(', ');
		return `${table} {\nchain input {\ntype filter hook input priority 0\nip saddr { ${addresses} } drop\n}\n}\n`;
	};
	const all = [...one, ...other];
	for (const pod of all) {
		nft(pod, dropFrom(one.includes(pod) ? other : one));
	}
	return () => {
		for (const pod of all) {
			nft(pod, `delete ${table}\n`);
		}
	};
}
