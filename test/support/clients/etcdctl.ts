/** Runs etcdctl against members with either API version, and returns its output and exit code. */
import assert from 'node:assert/strict';
import { eventually } from '../eventually.ts';
import { type RunResult, run } from '../processes/run.ts';
import { QUICK_GO } from '../processes/run-sequentially.ts';

export interface ListedMember {
	readonly id: string;
	readonly name: string;
	readonly peerUrl: string;
	readonly learner: boolean;
}

/** The defaults of 2 s and 5 s are too short for a busy machine. Later flags override these. */
const TIMEOUTS = { '2': ['--timeout=20s', '--total-timeout=20s'], '3': ['--dial-timeout=20s', '--command-timeout=20s'] } as const;

export function etcdctl(endpoints: readonly string[], args: readonly string[], api: '2' | '3' = '3'): Promise<RunResult> {
	return run('etcdctl', ['--endpoints', endpoints.join(','), ...args], { env: { ...QUICK_GO, ETCDCTL_API: api } });
}

/** Returns the standard output. If etcdctl fails, the test fails with its error output. */
export async function mustEtcdctl(endpoints: readonly string[], args: readonly string[], api: '2' | '3' = '3'): Promise<string> {
	const { code, stdout, stderr } = await etcdctl(endpoints, [...TIMEOUTS[api], ...args], api);
	assert.equal(code, 0, `etcdctl ${args.join(' ')}: ${stderr}`);
	return stdout;
}

/** Retries until the learner has caught up. If a promotion was applied but its response was lost, the next attempt finds that it is no learner. */
export async function promoteLearner(endpoint: string, id: string): Promise<void> {
	const isVoter = async (): Promise<boolean> => {
		const { code, stderr } = await etcdctl([endpoint], ['member', 'promote', id]);
		return code === 0 || /can only promote a learner member$/m.test(stderr);
	};
	await eventually(isVoter, { what: `learner ${id} to catch up and be promoted`, everyMs: 250 });
}

/** Returns the member list as the member at `endpoint` reports it. */
export async function listMembers(endpoint: string): Promise<readonly ListedMember[]> {
	const text = await mustEtcdctl([endpoint], ['member', 'list']);
	return text
		.trim()
		.split('\n')
		.map((line) => line.split(', '))
		.map(([id = '', , name = '', peerUrl = '', , learner]) => ({ id, name, peerUrl, learner: learner === 'true' }));
}

/** Extracts the initial cluster that `member add` prints for the new member. */
export function initialClusterOf(output: string): string {
	const [, list] = /^ETCD_INITIAL_CLUSTER="(.*)"$/m.exec(output) ?? [];
	assert.ok(list !== undefined, `member add did not print ETCD_INITIAL_CLUSTER: ${output}`);
	return list;
}
