/** The network of the tests with Kubernetes: a bridge in a namespace of the test process. No packet can leave it. It needs root. */
import { execFileSync } from 'node:child_process';

/** The address of the test process and of the control plane, in a network that is reserved for documentation. */
export const NODE_ADDRESS = '192.0.2.1';
export const BRIDGE = 'bridge0';
const ISOLATED = 'TEST_IS_ISOLATED';

/**
 * Restarts this process in new network, mount and PID namespaces, and returns only there. When the process exits, the kernel ends its children and
 * removes its mounts and networks. Call it before the first test.
 */
export function isolate(): void {
	if (process.env[ISOLATED] === undefined) {
		const namespaces = ['--net', '--mount', '--pid', '--mount-proc', '--fork', '--kill-child'];
		const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
		process.execve?.('/usr/bin/unshare', ['unshare', ...namespaces, ...command], { ...process.env, [ISOLATED]: '1' });
		throw new Error('this version of Node has no process.execve');
	}
	const commands = [
		'link set lo up',
		`link add ${BRIDGE} address 02:00:00:00:00:01 up type bridge mcast_snooping 0`,
		`address add ${NODE_ADDRESS}/24 dev ${BRIDGE}`,
	];
	execFileSync('ip', ['-batch', '-'], { input: commands.join('\n') });
}
