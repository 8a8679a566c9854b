/** Runs `quorate ctl` in its own process as a user would, from source, or from dist with QUORATE_DIST=1. */
import { type Command, quorateCommand } from '../members/member.ts';
import { type RunOptions, type RunResult, run } from '../processes/run.ts';

/** The defaults of 2 s and 5 s are too short for a busy machine. Flags override these variables. */
const TIMEOUTS = { ETCDCTL_DIAL_TIMEOUT: '60s', ETCDCTL_COMMAND_TIMEOUT: '60s' };

export function ctlCommand(args: readonly string[]): Command {
	return quorateCommand(['ctl', ...args], 'launcher');
}

export function quorateCtl(endpoint: string, args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
	const { command, args: all } = ctlCommand(args);
	return run(command, all, { ...options, env: { ...TIMEOUTS, ETCDCTL_ENDPOINTS: endpoint, ...options.env } });
}
