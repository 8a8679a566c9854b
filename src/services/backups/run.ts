/** Runs a job in the backup child process (process.ts) and returns its outcome. */
import type { ChildProcess } from 'node:child_process';
import { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { parseObject } from '../../base/json.ts';
import type { BackupTargetSettings } from '../../config/settings/backups.ts';
import { type JobProcess, startJobProcess } from '../../runtime/process/job-process.ts';
import { withoutAliases } from '../../storage/fs/held-directories.ts';
import type { RestoreMarker } from './restores/marker.ts';
import type { TargetErrorKind } from './targets/error.ts';
import type { Dated, ListedBackup } from './work/listing.ts';
import type { MadeBackup, MakeJob } from './work/make.ts';
import type { BackupProgress, ReportBackup } from './work/progress.ts';

/** Identifies the backup target, either by a member's settings or by server command-line arguments (`words`, which may be empty). */
export type TargetSource = { readonly settings: BackupTargetSettings } | { readonly words: readonly string[] };

export interface ChosenBackup extends ListedBackup {
	/** Doubts about the backup's date. Absent if the backup was chosen by name. */
	readonly warnings?: readonly string[];
}

/** Evidence of a restore. The job records the restore at the target before it looks for the newest backup. */
export interface RestoreEvidence {
	/** The markers of the members that were imported. Their restore may already be recorded. */
	readonly markers: readonly RestoreMarker[];
	/** The markers of the members that were made the only member. Each has a record of its own, which may already exist. */
	readonly forced: readonly RestoreMarker[];
	/** The store IDs that the members know (restores/store-ids.ts). */
	readonly storeIds: readonly string[];
	/** True if a member of 0.9.0 has responded. It knows no store ID. */
	readonly isMixed: boolean;
	/** The cluster's revision before the job started. */
	readonly revision: number;
	/** False if a backup with a higher revision may just have been completed, so that it proves no rollback yet. */
	readonly isSecondCheck: boolean;
	/** True if an operator has accepted data that does not continue the backups. */
	readonly startsHistory: boolean;
}

export interface FindNewestJob extends RestoreEvidence {
	readonly task: 'newest';
	/** The cluster's v2 index before the job started. */
	readonly v2Index: number;
	/** A store ID that this process has drawn, so that no earlier copy of the data has it. It is saved before a second check. */
	readonly freshId: string;
	readonly settings: BackupTargetSettings;
	readonly clusterId: string;
}
export interface ListJob {
	readonly task: 'list';
	readonly where: TargetSource;
}
/** `name` is a backup's name, a unique substring of the name, or `latest`. */
export interface GetJob {
	readonly task: 'get';
	readonly where: TargetSource;
	readonly name: string;
	readonly file: string;
}
export interface VerifyJob {
	readonly task: 'verify';
	readonly where: TargetSource;
	readonly name: string;
	/** A scratch directory, which needs space for files as large as the store. */
	readonly folder: string;
	readonly restores: boolean;
}
export interface SendJob {
	readonly task: 'send';
	readonly where: TargetSource;
	readonly name: string;
}
export type Job = MakeJob | FindNewestJob | ListJob | GetJob | VerifyJob | SendJob;

export interface JobResults {
	readonly make: MadeBackup;
	/** The newest backup, or null if none was made since the last restore. */
	readonly newest: (ListedBackup & { readonly lastDated?: Dated | null }) | null;
	readonly list: { readonly place: string; readonly backups: readonly ListedBackup[] };
	readonly get: ChosenBackup;
	readonly verify: ChosenBackup;
	readonly send: ListedBackup;
}

export interface Failed {
	readonly ok: false;
	readonly kind: TargetErrorKind;
	readonly reason: string;
}
export type Outcome<Value = JobResults[keyof JobResults]> = { readonly ok: true; readonly value: Value } | Failed;

const WORK_MILLISECONDS_MAX = 12 * 3_600_000;
const OUTPUT_CHARACTERS_MAX = 64 * 2 ** 20;

function startWork(job: Job, timeout = WORK_MILLISECONDS_MAX): JobProcess {
	const script = fileURLToPath(new URL(import.meta.url.endsWith('.ts') ? './process.ts' : '../services/backups/process.js', import.meta.url));
	const started = startJobProcess([script], { timeout, killSignal: 'SIGKILL' });
	if (started.ok) {
		// Leave stdin open. It closes when this process exits, which makes the child exit too.
		started.child.stdin.write(`${JSON.stringify(job)}\n`);
	}
	return started;
}

/** Runs the job in a child process. The promise never rejects: failures are reported in the outcome. */
export function runWork<Task extends Exclude<keyof JobResults, 'send'>>(
	job: Extract<Job, { readonly task: Task }>,
	report: ReportBackup = () => {},
	millisecondsMax = WORK_MILLISECONDS_MAX,
): Promise<Outcome<JobResults[Task]>> {
	const started = startWork(job, millisecondsMax);
	if (!started.ok) {
		return Promise.resolve(notStarted(started.reason));
	}
	const { child } = started;
	let output = '';
	child.stdout.setEncoding('utf8').on('data', (text: string) => {
		output = takeProgress((output + text).slice(0, OUTPUT_CHARACTERS_MAX), report);
	});
	return outcomeOf(child, 2_000, () => output);
}

/** Reports the complete progress lines at the start of `output`, and returns the rest. */
export function takeProgress(output: string, report: ReportBackup): string {
	let rest = output;
	while (rest.startsWith('{"step":') && rest.includes('\n')) {
		const end = rest.indexOf('\n');
		report(JSON.parse(rest.slice(0, end)) as BackupProgress);
		rest = rest.slice(end + 1);
	}
	return rest;
}

export interface SentBackup {
	readonly content: Readable;
	/** Resolves when the child process has exited. */
	readonly outcome: Promise<Outcome>;
	readonly end: () => void;
}

/** The child writes the backup to stdout and the outcome to stderr. */
export function sendWork(job: SendJob): SentBackup {
	const started = startWork(job);
	if (!started.ok) {
		return { content: Readable.from([]), outcome: Promise.resolve(notStarted(started.reason)), end: () => {} };
	}
	const { child } = started;
	return { content: child.stdout, outcome: outcomeOf(child, 10_000), end: () => void child.kill('SIGKILL') };
}

/** Resolves when the process has exited. It has crashed unless the last line of `stdout`, or else of its stderr, is an outcome. */
function outcomeOf<Value>(child: ChildProcess, stderrCharactersMax: number, stdout?: () => string): Promise<Outcome<Value>> {
	let stderr = '';
	child.stderr?.setEncoding('utf8').on('data', (text: string) => {
		stderr = (stderr + text).slice(-stderrCharactersMax);
	});
	const lastLine = () => (stdout?.() ?? stderr).trim().split('\n').at(-1) ?? '';
	const written = () => parseObject(withoutAliases(lastLine())) as Outcome<Value> | null;
	return new Promise((resolve) => {
		child.once('error', (error) => resolve(crashed(error.message)));
		child.once('close', () => resolve(written() ?? crashed(stderr)));
	});
}

function notStarted(reason: string): Failed {
	return { ok: false, kind: 'away', reason: `cannot start the backup process: ${reason}` };
}

function crashed(stderr: string): Failed {
	return { ok: false, kind: 'away', reason: `the backup process exited unexpectedly${stderr === '' ? '' : `: ${stderr.trim()}`}` };
}
