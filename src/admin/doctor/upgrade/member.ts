/**
 * `upgrade --check` for one member: reports what this version would do with the data directory and options of another version. The check is safe
 * while the member is running, because it only reads a few small files.
 */

import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { QUORATE_VERSION } from '../../../base/version.ts';
import type { Config } from '../../../config/config.ts';
import type { Environment } from '../../../config/read-environment.ts';
import { inspectDirectory } from '../../../storage/data-dir/data-directory.ts';
import { planWal, type WalRequest } from '../../../storage/data-dir/wal-plan.ts';
import { readCheckpoint } from '../../../storage/store/checkpoint-file.ts';
import { type Diagnosis, type Finding, sortedBySeverity } from '../finding.ts';
import { diskFacts } from '../member/machine.ts';
import { judgeMachine } from '../member/rules.ts';
import { findingsOf } from '../unstarted/fatal-finding.ts';
import { identityIn } from '../unstarted/identity.ts';
import { readStartOptions } from '../unstarted/options.ts';

type MemberDirectory = Pick<Config, 'name' | 'dataDir'> & { readonly walDir?: string };

const COMPRESSION_NOTE =
	'once all members are upgraded, new values are compressed unless --value-compression=off is set: releases before 0.3.0 then need quorate ctl downgrade';
const IGNORED = /: ignored: /;

/** `argv` and `environment` are those of the member. */
export async function checkMemberUpgrade(argv: readonly string[], environment: Environment): Promise<Diagnosis> {
	const options = readStartOptions(argv, environment);
	if (options.kind === 'refused') {
		return { seen: 'the options', findings: [options.finding], unseen: [], plan: [] };
	}
	const isDirectoryOnly = options.kind === 'directory';
	const member: MemberDirectory = isDirectoryOnly ? { name: '', dataDir: options.path } : options.config;
	const { name, dataDir } = member;
	const seen = `${isDirectoryOnly ? '' : 'the options and '}the data directory ${dataDir}`;
	const ignored = isDirectoryOnly ? [] : options.warnings.filter((line) => IGNORED.test(line)).map((line) => withoutEffect(name, line));
	if (!existsSync(dataDir)) {
		return { seen, findings: ignored, unseen: [], plan: [`${dataDir} does not exist: ${QUORATE_VERSION} would create a new member`] };
	}
	const plan: string[] = [];
	const data = await findingsOf(name, () => void plan.push(...planFor(member)));
	const diskFindings = judgeMachine(name, { descriptors: null, memory: null, disk: diskFacts(dataDir, -1) });
	return { seen, findings: sortedBySeverity([...ignored, ...data, ...diskFindings]), unseen: [], plan };
}

function withoutEffect(where: string, line: string): Finding {
	const why = 'The member starts, but the option has no effect.';
	return { name: 'optionIgnored', severity: 'warning', where, what: line, why, remedy: 'check that you do not depend on the option, and remove it' };
}

/** Throws FatalError for unsupported data, as startup would. */
function planFor({ name, dataDir, walDir }: MemberDirectory): readonly string[] {
	const path = resolve(dataDir);
	const identity = identityIn(path);
	const { needsTakeover, isFromEtcd } = inspectDirectory({ path: dataDir, name, takesOver: true });
	const wal = walDir === undefined ? [] : planForWal({ dataDirectory: path, walDir, identity, needsTakeover });
	if (needsTakeover) {
		return [
			`${QUORATE_VERSION} takes over etcd's data in ${dataDir}: keys, leases, users and members`,
			"stop all etcd members first; etcd's files are left unchanged, so you can roll back by starting etcd again",
			...wal,
		];
	}
	if (identity === null) {
		return [`${dataDir} has no data: ${QUORATE_VERSION} would create a new member`];
	}
	const kept = isFromEtcd ? ["etcd's old files in the directory are left unchanged"] : [];
	return [...planForStore(path), ...wal, ...kept];
}

function planForWal(request: WalRequest): readonly string[] {
	const { mustMove, target } = planWal(request);
	if (target === null) {
		return mustMove ? [`${QUORATE_VERSION} moves the WAL back into the data directory`] : [];
	}
	const downgrade = `releases before 0.2.0 start only after it is moved back with --wal-dir=${request.dataDirectory}`;
	return [`${QUORATE_VERSION} ${mustMove ? 'moves the WAL to' : 'uses the WAL in'} ${target}: ${downgrade}`];
}

function planForStore(path: string): readonly string[] {
	const current = join(path, 'store', 'CURRENT');
	const generation = existsSync(current) ? readFileSync(current, 'utf8').trim() : '';
	const checkpoint = generation === '' ? null : readCheckpoint(join(path, 'store', generation, 'checkpoint'));
	return checkpoint !== null && checkpoint.trees === null
		? [`${QUORATE_VERSION} opens the data and writes checkpoints in a newer format: earlier versions may then reject the directory`]
		: [`${QUORATE_VERSION} opens the data without converting it`, COMPRESSION_NOTE];
}
