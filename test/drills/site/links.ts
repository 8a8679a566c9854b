/** Degrades the packets that a machine exchanges with other members. The clients' packets are not affected. */
import { execFileSync } from 'node:child_process';

const LOSS_PERCENT = 5;
const THIN_MEGABITS = 20;

export function degradeLinks({ network }, links) {
	const run = (command, input) => execFileSync('ip', ['netns', 'exec', network.namespace, ...command.split(' ')], { input });
	const forPeerPackets = (hook, action) => {
		const rules = ['sport', 'dport'].map((side) => `tcp ${side} 2380 ${action}\n`).join('');
		run('nft -f -', `table ip links {\nchain peers {\ntype filter hook ${hook} priority 0\n${rules}}\n}\n`);
	};
	if (links === 'lossy') {
		forPeerPackets('input', `numgen random mod 100 < ${LOSS_PERCENT} drop`);
	} else if (links === 'thin') {
		run('tc qdisc add dev eth0 root handle 1: htb');
		run(`tc class add dev eth0 parent 1: classid 1:1 htb rate ${THIN_MEGABITS}mbit quantum 1500`);
		forPeerPackets('output', 'meta priority set 1:1');
	}
}
