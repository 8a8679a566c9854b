/** Decides which threads a member starts on this machine, and describes them for the startup log and for `quorate config check`. */

import { FatalError } from '../base/exit-codes.ts';
import type { Config } from '../config/config.ts';
import {
	apiWorkersReason,
	chosenPlacement,
	defaultApiWorkers,
	idleWorkerWarnings,
	MAIN_PLACEMENT,
	type Machine,
	makePlacement,
	type PlacementGroups,
	placementReason,
	sharedWorkerWarnings,
	type WorkerCounts,
} from '../config/placement.ts';
import { actorName, addressKey, threadName } from '../config/settings/roles.ts';
import { isSharedByWorkers } from '../net/bind-url.ts';
import type { LogFields } from '../protocol/interfaces/logger.ts';
import { cores, memoryBytes } from '../runtime/process-limits.ts';

export interface ThreadPlan {
	/** Overrides for the configuration. The connection limits are totals for the whole member. */
	readonly resolved: Pick<Config, 'apiWorkers' | 'laneConnectionsMax' | 'laneAddressConnectionsMax'>;
	/** Never `auto`. */
	readonly placement: string;
	readonly workers: WorkerCounts;
	readonly groups: PlacementGroups;
	/** The cores and memory that the automatic choices are based on. */
	readonly resources: string;
	/** Why each automatic value was chosen. Null if the option is set. */
	readonly reasons: { readonly placement: string | null; readonly apiWorkers: string | null };
	readonly warnings: readonly string[];
}

const GIBIBYTE = 2 ** 30;

/** `available` holds the resources of the process, before --cores limits them. */
export function planThreads(config: Config, available: Machine = { cores: cores(), memoryBytes: memoryBytes() }): ThreadPlan {
	const machine = { ...available, cores: Math.min(available.cores, config.cores || Number.POSITIVE_INFINITY) };
	const { reason, ...resolved } = resolveApiWorkers(config, machine);
	const workers = { api: resolved.apiWorkers, watch: config.watchWorkers };
	const result = makePlacement({ placement: config.placement, workers, machine });
	if (!result.ok) {
		throw new FatalError('bad_config', `--placement: ${result.rule}`);
	}
	const placement = chosenPlacement(config.placement, machine);
	return {
		resolved,
		placement,
		workers,
		groups: result.groups,
		resources: describeResources(machine, { isLimited: machine.cores < available.cores }),
		reasons: { placement: config.placement === placement ? null : placementReason(machine), apiWorkers: reason },
		warnings: [...sharedWorkerWarnings(result.groups, placement), ...idleWorkerWarnings(workers)],
	};
}

/** Returns the fields of the log line `starting`. */
export function planFields(plan: ThreadPlan): LogFields {
	const { placement, workers, groups, resources, reasons } = plan;
	const choices = Object.entries({ placement: reasons.placement, 'api-workers': reasons.apiWorkers }).flatMap(([option, reason]) =>
		reason === null ? [] : [`${option} (${reason})`],
	);
	return {
		placement,
		threads: groups.map((group) => group.map(addressKey).join('+')),
		'thread-names': threadsOf(plan).map(([name]) => name),
		'thread-actors': threadsOf(plan).map(([, actors]) => actors.join('+')),
		'api-workers': workers.api,
		'watch-workers': workers.watch,
		...(choices.length === 0 ? {} : { automatic: `chosen for ${resources}: ${choices.join(', ')}` }),
	};
}

/** Returns YAML comments, so that a file with this text still adapts to the machine that loads it. */
export function planComments(plan: ThreadPlan): string {
	const { placement, workers, resources, reasons, warnings } = plan;
	const why = (reason: string | null): string => (reason === null ? '' : ` (automatic: ${reason})`);
	const threads = threadsOf(plan);
	const width = Math.max(...threads.map(([name]) => name.length));
	const isAutomatic = reasons.placement !== null || reasons.apiWorkers !== null;
	const lines = [
		' The resulting threads:',
		`   Placement:     ${placement}${why(reasons.placement)}`,
		`   API workers:   ${workers.api}${why(reasons.apiWorkers)}`,
		`   Watch workers: ${workers.watch}`,
		...threads.map(([name, actors]) => `   Thread ${name.padEnd(width)} runs ${actors.join(', ')}`),
		...(isAutomatic ? [` Automatic values are for this command's ${resources}. A member counts its own, within its container's limits.`] : []),
	];
	// Scripts recognize a warning by its single #.
	return [...warnings.map((warning) => `# ${warning}\n`), ...lines.map((line) => `##${line}\n`)].join('');
}

function threadsOf({ placement, groups }: ThreadPlan): readonly (readonly [name: string, actors: readonly string[]])[] {
	return groups.map((group) => [placement === MAIN_PLACEMENT ? 'main' : threadName(group), group.map(actorName)]);
}

/** If --api-workers is given, the connection limits apply per worker. Otherwise they apply to the whole member. */
function resolveApiWorkers(config: Config, machine: Machine): ThreadPlan['resolved'] & { readonly reason: string | null } {
	const { apiWorkers, placement, listenClientUrls, laneConnectionsMax, laneAddressConnectionsMax } = config;
	if (apiWorkers > 0) {
		const limits = { laneConnectionsMax: apiWorkers * laneConnectionsMax, laneAddressConnectionsMax: apiWorkers * laneAddressConnectionsMax };
		return { apiWorkers, ...limits, reason: null };
	}
	const chosen = listenClientUrls.some(isSharedByWorkers)
		? { apiWorkers: defaultApiWorkers(placement, machine), reason: apiWorkersReason(placement, machine) }
		: { apiWorkers: 1, reason: 'workers can share only a fixed TCP port, on Linux' };
	return { ...chosen, laneConnectionsMax, laneAddressConnectionsMax };
}

/** The memory is rounded down, so that an amount just below a threshold does not appear to reach it. */
function describeResources(machine: Machine, { isLimited }: { readonly isLimited: boolean }): string {
	const gibibytes = Math.floor((machine.memoryBytes / GIBIBYTE) * 100) / 100;
	return `${machine.cores} ${machine.cores === 1 ? 'core' : 'cores'}${isLimited ? ' (--cores)' : ''} and ${gibibytes} GiB of memory`;
}
