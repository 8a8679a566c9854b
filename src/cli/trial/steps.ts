/** The steps of a trial, for a running cluster and for a snapshot file. */
import { statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { sizeText } from '../../base/text/quantities.ts';
import type { TrialArguments } from './arguments.ts';
import { Backlog } from './backlog.ts';
import type { ConfigurationCheck } from './configuration.ts';
import { Copy, importCopy } from './copy.ts';
import { diskWarnings, guardSpace, requireSpace } from './disk.ts';
import type { Comparison, ExpectedKeys } from './expected-keys.ts';
import { prospectsOf } from './gains.ts';
import { followWrites, LATENCY_WRITES_MIN, latencyOf, measureSyntheticWrites } from './measurements.ts';
import { checkPeerUpgrades } from './peer-upgrades.ts';
import { combine, type Problems } from './problems.ts';
import { counted, type Progress } from './progress.ts';
import { Replay } from './replay.ts';
import type { Findings } from './report.ts';
import { sizeBlockers } from './size-limits.ts';
import { readSnapshot, type SnapshotContent } from './snapshot.ts';
import type { TrialSource } from './source.ts';
import type { Workspace } from './workspace.ts';

export interface Trial {
	readonly args: TrialArguments;
	readonly configuration: ConfigurationCheck;
	readonly workspace: Workspace;
	readonly progress: Progress;
	/** Ends the trial with the error of background work. */
	readonly fail: (error: unknown) => void;
}

/** The copy may take this many times as long to catch up as its creation took. That suffices if it is a quarter faster than etcd's clients. */
const CATCH_UP_FACTOR = 4;
const FILES_UNCHECKED = "for a takeover: each member's WAL and free disk space";
const V2_AUTH_UNCHECKED = 'for a takeover: whether v2 authentication was left enabled, because etcd does not serve /v2/auth (see its --enable-v2)';

export async function tryCluster(source: TrialSource, trial: Trial): Promise<Findings> {
	const { args, configuration, workspace, progress, fail } = trial;
	const { endpoint, version, role, fileBytes, usedBytes } = source.member;
	const warnings = prepareDisk({ downloadBytes: fileBytes, usedBytes }, trial);

	// A watch that began after the import could find its revisions compacted.
	const startedAt = performance.now();
	const backlog = new Backlog(workspace.path);
	backlog.fillFrom(await source.watch()).catch(fail);
	const file = join(workspace.path, 'snapshot.db');
	await source.saveSnapshot(file, progress.step(`Downloading a snapshot from ${endpoint} (${role})`, sizeText));
	const isV2AuthEnabled = await source.isV2AuthEnabled();
	const { copy, expected, isAuthEnabled, refusals } = await createCopy(file, isV2AuthEnabled === true, trial);
	await rm(file);

	const replay = new Replay({ backlog, copy, expected });
	replay.failure.catch(fail);
	const durations = { catchUpMillisecondsMax: CATCH_UP_FACTOR * (performance.now() - startedAt), milliseconds: args.milliseconds };
	const liveWrites = await followWrites(durations, { source, copy, replay, progress });
	await replay.stop();
	const [status, metrics, members] = await Promise.all([source.status(), source.metrics(), source.members()]);
	await copy.compact(Math.min(metrics.compactRevision ?? 0, replay.revision), { physical: true });
	const quorate = await copy.footprint();
	const survey = await source.survey(isAuthEnabled, members);
	source.close();
	const { product, conditions, quotaBytes } = metrics;
	const urls = product === 'etcd' ? members.map(({ peerUrls }) => peerUrls) : [];
	const upgrades = await checkPeerUpgrades({ urls, endpoint, tls: configuration.peerTls });
	const load = { members: members.length, writesPerSecond: liveWrites.revisions / liveWrites.seconds };

	return {
		source: { endpoint, version, role, product },
		configurationFiles: configuration.files,
		placement: copy.placement,
		comparison: { ...(await compare(copy, expected, progress)), revision: replay.revision },
		etcd: { fileBytes: status.fileBytes, usedBytes: status.usedBytes, memoryBytes: metrics.memoryBytes },
		quorate,
		liveWrites,
		latency: replay.latency.count >= LATENCY_WRITES_MIN ? latencyOf('replayed', replay.latency) : await measureSyntheticWrites(copy),
		conditions,
		prospects: product === 'etcd' ? prospectsOf({ ...conditions, ...load, ...status, quotaBytes, copyUsedBytes: quorate.usedBytes }) : [],
		...combine(
			takeoverProblems(refusals),
			{ warnings, unchecked: isV2AuthEnabled === null ? [V2_AUTH_UNCHECKED] : [] },
			configuration,
			upgrades,
			{ blockers: sizeBlockers({ largest: expected.largestRequest, usedBytes: quorate.usedBytes, quotaBytes }, configuration) },
			{ blockers: status.errors.map((error) => `etcd reports: ${error.trim()}`) },
			survey,
		),
	};
}

export async function tryFile(file: string, trial: Trial): Promise<Findings> {
	const { configuration, progress } = trial;
	// The import explains what is wrong with a file that is missing.
	const fileBytes = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
	const warnings = prepareDisk({ downloadBytes: 0, usedBytes: fileBytes }, trial);
	const { copy, expected, refusals } = await createCopy(file, false, trial);
	const quorate = await copy.footprint();
	return {
		source: { file },
		configurationFiles: configuration.files,
		placement: copy.placement,
		comparison: { ...(await compare(copy, expected, progress)), revision: expected.snapshotRevision },
		etcd: { fileBytes, usedBytes: null, memoryBytes: null },
		quorate,
		liveWrites: null,
		latency: await measureSyntheticWrites(copy),
		conditions: null,
		prospects: [],
		...combine(takeoverProblems(refusals), { warnings }, configuration, {
			blockers: sizeBlockers({ largest: expected.largestRequest, usedBytes: quorate.usedBytes, quotaBytes: null }, configuration),
			unchecked: ["v2 keys, v2 authentication, alarms, proxies between the members and etcd's version, which need --source"],
		}),
	};
}

function takeoverProblems(refusals: readonly string[]): Partial<Problems> {
	return { blockers: refusals.map((refusal) => `for a takeover: ${refusal}`), unchecked: [FILES_UNCHECKED] };
}

/** Returns the warnings. They are also shown at once, while the user can still interrupt the trial. */
function prepareDisk(sizes: Parameters<typeof requireSpace>[1], { args: { directory }, progress, fail }: Trial): readonly string[] {
	requireSpace(directory, sizes);
	guardSpace(directory).catch(fail);
	const warnings = diskWarnings(directory);
	for (const warning of warnings) {
		progress.line(`Warning: ${warning}`);
	}
	return warnings;
}

async function createCopy(
	file: string,
	isV2AuthEnabled: boolean,
	{ args, workspace, progress, fail }: Trial,
): Promise<SnapshotContent & { readonly copy: Copy }> {
	await importCopy(workspace, file, progress.step(`Importing the snapshot into ${workspace.path}`, counted('records')));
	const content = await readSnapshot(file, isV2AuthEnabled, progress.step("Computing the digests of etcd's keys", counted('records')));
	const copy = new Copy(workspace, args.placement);
	copy.failure.catch(fail);
	await copy.ready;
	return { ...content, copy };
}

function compare(copy: Copy, expected: ExpectedKeys, progress: Progress): Promise<Comparison> {
	const advance = progress.step('Verifying the copy', counted('keys'));
	const total = expected.size;
	return expected.compare(copy.keys(), (keys) => advance(keys, total));
}
