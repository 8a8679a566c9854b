/** Resets the peer connections of one network namespace with its firewall. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { PEER_PORT } from './named-cluster.ts';
import type { PodNetwork } from './pod-network.ts';

/** Each peer packet that arrives in this time gets a TCP reset. The kernel ends the fault, so a busy machine cannot prolong it. */
export async function resetPeers({ namespace }: PodNetwork, milliseconds: number): Promise<void> {
	const rules = `
		flush ruleset
		table inet fault {
			set ports { type inet_service; flags timeout; elements = { ${PEER_PORT} timeout ${milliseconds}ms } }
			chain input {
				type filter hook input priority 0;
				tcp dport @ports reject with tcp reset
				tcp sport @ports reject with tcp reset
			}
		}`;
	const nft = spawn('ip', ['netns', 'exec', namespace, 'nft', rules], { stdio: 'inherit' });
	const [code] = await once(nft, 'close');
	if (code !== 0) {
		throw new Error(`nft exited with code ${code}`);
	}
}
