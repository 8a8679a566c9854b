/** Entry point of an API worker: wires up the api actor and the client-facing servers (front ends) that share its thread. */

import { createHash, randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { ApiActor } from '../src/actors/api/api-actor.ts';
import type { ApiActorOptions, ApiActorPorts } from '../src/actors/api/options.ts';
import { FACTS_PATH } from '../src/admin/doctor/member/facts.ts';
import { NO_MEMBER, toSlot } from '../src/base/brand.ts';
import { ticksOf } from '../src/base/duration.ts';
import { hashTimeoutMilliseconds, WORKER_BYTES_MAX } from '../src/base/limits.ts';
import type { Metric } from '../src/base/metric.ts';
import { PROTOCOL_VERSION, QUORATE_VERSION } from '../src/base/version.ts';
import { clusterWideOptions } from '../src/config/cluster-wide-options.ts';
import { clusterWideSecurity } from '../src/config/cluster-wide-security.ts';
import { withoutSecrets } from '../src/config/command-line.ts';
import type { Config } from '../src/config/config.ts';
import { divideMemory } from '../src/config/memory-budget.ts';
import { electionTicks } from '../src/config/ticks.ts';
import { claimPorts, clientClaimsOf, isSecureUrl, isSharedByWorkers } from '../src/net/bind-url.ts';
import { fetchVersion } from '../src/net/peers/fetch-version.ts';
import { ConnectionPool } from '../src/net/peers/http-client.ts';
import { checkBeforeServing, type InitialCheck } from '../src/net/peers/initial-corrupt-check.ts';
import {
	BACKUPS,
	callPeer,
	DISK,
	HASH,
	identityHeaders,
	LEASES,
	MIGRATION_KEY,
	PROGRESS,
	type RpcTarget,
	RTT_HISTORY,
	STATE,
	TRANSFER,
} from '../src/net/peers/rpcs.ts';
import { TlsMaterial } from '../src/net/tls/tls-material.ts';
import { readTrust } from '../src/net/tls/trust-files.ts';
import type { Executor } from '../src/protocol/interfaces/executor.ts';
import type { Logger } from '../src/protocol/interfaces/logger.ts';
import { openJsonLogger, setLogLevel } from '../src/runtime/logging/json-logger.ts';
import { processClock } from '../src/runtime/process-clock.ts';
import { commandLine, descriptorLimit } from '../src/runtime/process-facts.ts';
import { memoryBytes, throttledSeconds } from '../src/runtime/process-limits.ts';
import { fairQueue } from '../src/runtime/scheduling/fair-queue.ts';
import { limitSharedBytes } from '../src/runtime/shared-limits/shared-bytes.ts';
import { WorkerGroup } from '../src/runtime/shared-limits/worker-group.ts';
import type { OpenActor } from '../src/runtime/threads/actor-thread.ts';
import type { Self } from '../src/runtime/threads/control.ts';
import { requestProfile } from '../src/runtime/threads/thread-profiler.ts';
import { ExposureWarning } from '../src/server/auth/v2-exposure.ts';
import type { Activity } from '../src/server/dashboard/activity.ts';
import { type Dashboard, type DashboardOptions, openDashboard } from '../src/server/dashboard/routes.ts';
import { BusyPrefixes } from '../src/server/diagnostics/busy-prefixes.ts';
import { mergeSlowLists, SlowCalls } from '../src/server/diagnostics/slow-calls.ts';
import { TracedCalls } from '../src/server/diagnostics/traced-calls.ts';
import { DISK_CHECK_MILLISECONDS, DiskGuard } from '../src/server/disk/disk-guard.ts';
import type { MeteredMethod } from '../src/server/grpc/call-metrics.ts';
import { backupRoutes } from '../src/server/http/backups-route.ts';
import { factsRoute } from '../src/server/http/facts-route.ts';
import { logLevelRoute } from '../src/server/http/log-level-route.ts';
import { pprofRoute } from '../src/server/http/pprof-route.ts';
import { slowRoute } from '../src/server/http/slow-route.ts';
import { varsRoute } from '../src/server/http/vars-route.ts';
import { MemberChanges } from '../src/server/members/member-changes.ts';
import { SelfPromotion } from '../src/server/members/self-promotion.ts';
import { openWorkerAccess } from '../src/server/transport/access/worker-access.ts';
import { Callers } from '../src/server/transport/callers.ts';
import { readDashboardFiles } from '../src/server/transport/dashboard-files.ts';
import { type FrontEnd, openApiFrontEnd } from '../src/server/transport/front-end.ts';
import { LargeResponses } from '../src/server/transport/limits/large-responses.ts';
import { type V2RoutesPorts, v2Routes } from '../src/server/v2/routes.ts';
import type { BackupManager } from '../src/services/backups/schedule/manager.ts';
import { Migrations } from '../src/services/migration/control.ts';
import type { Reconciler } from '../src/services/statefulset/reconciler.ts';
import type { MemberIds } from '../src/services/statefulset/startup-plan.ts';
import { MEMBER_IDENTITY } from '../src/state/auth/identity.ts';
import { minTtlSeconds } from '../src/state/lease/ttl-bounds.ts';
import { list, removedIds } from '../src/state/members/table.ts';
import { readStoreState } from '../src/state/mvcc/store-state.ts';
import { WorkerSnapshotExports } from '../src/storage/etcd/snapshot-exports.ts';
import { addonRemedy } from '../src/storage/lmdb/addon/status.ts';
import { hasFixedAddon } from '../src/storage/lmdb/library.ts';
import { LmdbReaders } from '../src/storage/lmdb/reader-provider.ts';
import { separateWalOf } from '../src/storage/wal/files/location.ts';

/** The request timeout is this plus two election timeouts. */
const REQUEST_MILLISECONDS = 5_000;
const READ_REPEAT_MILLISECONDS = 500;
const DRAIN_MILLISECONDS = 1_000;
/** As in etcd, calls that require a leader are canceled after this many election timeouts without one. */
const LEADERLESS_ELECTIONS = 3;
/** Timeout for simple queries to another member, such as the leader's replication progress. */
const PEER_QUERY_MILLISECONDS = 400;
/** Timeout for fetching another member's state. That member first waits for its own RTT probes. */
const STATE_MILLISECONDS = 2_000;
/** Timeout for fetching another member's version. If that member hangs, a client request that needs the version waits this long. */
const VERSION_MILLISECONDS = 2_000;
const SLOW_TICK_MILLISECONDS = 1_000;
const CHECK_MILLISECONDS = 1_000;
/** Timeout for a lease request to the leader, which may first have to commit an expiry or a renewal. */
const LEASES_MILLISECONDS = 2_000;
/** Storage counts as stalled after this time plus one election timeout: after a stalled leader steps down, but before requests time out. */
const STALLED_MILLISECONDS = 2_000;
const LEADER_TRANSFER_MILLISECONDS_MIN = 1_000;

export const open: OpenActor<'api'> = async ({ config, self, workerId, facts, outbox, executor, announceServing, offload, scrape }) => {
	const logger = openJsonLogger(config.logLevel, `api/${workerId}`, config.logging);
	const readers = new LmdbReaders(config.dataDir, separateWalOf(config.dataDir)?.path);
	const { tls, connections, addresseeOf } = await openPeerClient(config, self, logger);
	const isChecked = workerId === 0 && config.initialCorruptCheck;
	const cancelCheck = isChecked ? await checkStore(config, self, { reader: readers.openGeneration(facts.generation), tls, logger, executor }) : null;
	const workers = new WorkerGroup({ name: config.dataDir, worker: workerId, workers: config.apiLanes });
	let dashboard: Dashboard | null = null;
	let backupManager: BackupManager | null = null;
	let frontEnd: FrontEnd | null = null;
	const actor = new ApiActor(actorOptions(config, self, { workerId, generation: facts.generation }), {
		outbox,
		executor,
		readers,
		logger,
		clock: processClock,
		announceServing,
		freeBytes: () => readers.sizes().freeBytes,
		onCommitted: () => migration.refresh(),
		describe: (done) => (dashboard === null ? done('') : dashboard.describe(done)),
		describeBackups: (order, done) => done(backupManager?.respond(order) ?? ''),
		...peerQueries(addresseeOf),
	});
	const parts = { workerId, actor, readers, addresseeOf, logger };
	const migration = openMigrations(config, self, parts);
	backupManager = await openBackups(config, self, parts, migration);
	const changes = openChanges(config, actor, addresseeOf);
	const snapshots = new WorkerSnapshotExports({ directory: join(config.dataDir, 'spool'), workerId }, { store: readers, offload, logger });
	const account = await openWorkerAccess(config.auth, { worker: actor, offload, logger, workers, clock: processClock, key: facts.passwordKey });
	const shared = { loads: openLargeResponses(config), callers: new Callers(), storeSizes: () => readers.sizes(), scrape, throttledSeconds };
	const loadOf = shared.loads.of.bind(shared.loads);
	const v2 = openV2(config, { worker: actor, changes, account, later: fairQueue.later, workers, loadOf }, readers);
	const periodicTasks = await openPeriodicTasks(config, self, { ...parts, changes });
	const slow = await openSlowCalls(config, parts, workers);
	const states = () => ({ backups: backupManager?.state ?? null, overload: frontEnd?.overload() ?? null });
	const activity = (): Activity => ({ ...slow.activity(), callers: shared.callers.totals(), ...states() });
	dashboard = openDashboard(dashboardOptions(config, self), {
		...shared,
		worker: actor,
		activity: workers.query('activity', activity),
		addonRemedy: hasFixedAddon() ? null : addonRemedy(),
		files: await readDashboardFiles(),
		fetchReport: (member) => callPeer(STATE, {}, addresseeOf(member), STATE_MILLISECONDS),
		fetchRttHistory: (member) => callPeer(RTT_HISTORY, {}, addresseeOf(member), PEER_QUERY_MILLISECONDS),
	});
	const backups = await openBackupRoutes(config, { backupManager, actor, workers });
	const otherRoutes = [slow.route, openVars(self, actor), openFacts(config, self, readers), logLevelRoute(setLogLevel), ...backups, ...v2];
	const options = { ...frontEndOptions(config, self, workerId), tls: await TlsMaterial.openIfSecured(config.clientTls, logger), peerTls: tls };
	const accept = async (): Promise<void> => {
		periodicTasks.begin();
		migration.refresh();
		const routes = [...dashboard.routes, ...otherRoutes, ...(config.enablePprof ? [pprofRoute(requestProfile)] : [])];
		const ports = { worker: actor, account, ...shared, changes, snapshots, logger, watchCalls: slow.watch, routes, workers, clock: processClock };
		await claimSharedPorts(config, workerId);
		frontEnd = logServing(await openApiFrontEnd(options, { ...ports, migration }), workerId, logger);
	};
	const close = async (): Promise<void> => {
		cancelCheck?.();
		for (const part of [workers, periodicTasks, backupManager, migration]) {
			part?.close();
		}
		await frontEnd?.close();
		await account.close();
		connections.close();
		await slow.close();
		actor.close();
	};
	return {
		actor,
		facts: null,
		metrics: (): readonly Metric[] => [actor, frontEnd, backupManager, migration].flatMap((part) => part?.metrics() ?? []),
		afterIteration: null,
		accept,
		leave: periodicTasks.leave,
		stopAccepting: () => stopAccepting(dashboard, frontEnd),
		close,
	};
};

function openLargeResponses(config: Config): LargeResponses {
	return new LargeResponses(limitSharedBytes(divideMemory(memoryBytes(), config).responses));
}

function stopAccepting(dashboard: Dashboard, frontEnd: FrontEnd | null): void {
	dashboard.close();
	frontEnd?.stopAccepting();
}

/**
 * Runs the initial corruption check before the api actor exists, so that a member with a corrupt store does not report that it is ready. Returns a
 * function that cancels a check that continues in the background.
 */
async function checkStore(
	config: Config,
	{ clusterId, memberId: selfId }: Self,
	{
		reader,
		tls,
		logger,
		executor,
	}: Pick<InitialCheck, 'tls' | 'logger'> & { readonly reader: ReturnType<LmdbReaders['openGeneration']>; readonly executor: Executor },
): Promise<() => void> {
	const timeouts = { waitMilliseconds: requestMillisecondsOf(config), peerMilliseconds: hashTimeoutMilliseconds(config.quotaBackendBytes) };
	const { done, cancel } = await checkBeforeServing({ reader, clusterId, selfId, tls, logger, ...timeouts });
	const fail = (error: unknown): void =>
		executor.run(() => {
			throw error;
		});
	done.then(() => reader.close(), fail);
	return () => {
		cancel();
		reader.close();
	};
}

/** Logs etcd's "serving client traffic" message, which scripts wait for. Only worker 0 logs it. */
function logServing(frontEnd: FrontEnd, workerId: number, logger: Logger): FrontEnd {
	for (const { traffic, url } of workerId === 0 ? frontEnd.served : []) {
		const how = isSecureUrl(url) ? 'securely' : 'insecurely; this is strongly discouraged!';
		logger.log('info', `serving client traffic ${how}`, { traffic, address: url.replace(/^\w+:\/\//, '') });
	}
	return frontEnd;
}

function requestMillisecondsOf({ electionTimeout }: Config): number {
	return REQUEST_MILLISECONDS + 2 * electionTimeout;
}

/** Returns no routes if the v2 API is disabled. */
function openV2(config: Config, ports: V2RoutesPorts, readers: LmdbReaders): ReturnType<typeof v2Routes> {
	const sizes = () => ({ ...readers.sizes(), v2Bytes: readers.v2Bytes() });
	const quota = { quotaBytes: config.quotaBackendBytes, apiWorkers: config.apiLanes, sizes };
	return config.enableV2 ? v2Routes({ ...ports, quota }, v2OptionsOf(config)) : [];
}

function v2OptionsOf(config: Config) {
	const { namesByCertificate, v2AnonymousAccess: anonymousAccess } = config.auth;
	return {
		maxRequestBytes: config.maxRequestBytes,
		writeRouting: config.v2WriteRouting,
		tickMilliseconds: config.heartbeatInterval,
		requestMilliseconds: requestMillisecondsOf(config),
		namesByCertificate,
		anonymousAccess,
	};
}

/** Worker 0's periodic tasks: monitoring the disk, warning about anonymous v2 access, self-promotion, and following a StatefulSet. */
async function openPeriodicTasks(
	config: Config,
	{ memberId, clusterId }: Self,
	{ actor, workerId, logger, changes, addresseeOf }: SlowCallParts & { readonly changes: MemberChanges; readonly addresseeOf: AddressOf },
): Promise<{ begin(): void; leave: Reconciler['depart']; close(): void }> {
	const isPod = config.statefulset !== '';
	const reconciler = isPod && workerId === 0 ? await openReconciler(config, { memberId, clusterId }, { actor, logger, addresseeOf }) : null;
	const timers: NodeJS.Timeout[] = [];
	let isClosed = false;
	const begin = (): void => {
		if (workerId === 0) {
			const diskMonitor = new DiskGuard(
				{ selfId: memberId, handOverMilliseconds: Math.max(LEADER_TRANSFER_MILLISECONDS_MIN, config.electionTimeout) },
				{
					worker: actor,
					logger,
					fetchDiskState: (member, done) =>
						void callPeer(DISK, {}, addresseeOf(member), PEER_QUERY_MILLISECONDS).then((disk) => isClosed || done(disk)),
				},
			);
			timers.push(setInterval(() => diskMonitor.check(), DISK_CHECK_MILLISECONDS));
		}
		if (workerId === 0 && config.enableV2 && config.auth.v2AnonymousAccess) {
			const warning = new ExposureWarning(actor, logger);
			timers.push(setInterval(() => warning.check(), CHECK_MILLISECONDS));
		}
		if (workerId === 0 && (isPod || (config.join !== '' && config.joinAs === 'voter'))) {
			const promotion = new SelfPromotion(memberId, actor, changes);
			const timer = setInterval(() => promotion.poll() && clearInterval(timer), CHECK_MILLISECONDS);
			timers.push(timer);
		}
		reconciler?.begin();
	};
	const close = (): void => {
		isClosed = true;
		timers.forEach(clearInterval);
		reconciler?.close();
	};
	return { begin, leave: async (state) => reconciler?.depart(state), close };
}

async function openReconciler(
	config: Config,
	self: MemberIds,
	{ actor, logger, addresseeOf }: { readonly actor: ApiActor; readonly logger: Logger; readonly addresseeOf: AddressOf },
): Promise<Reconciler> {
	const { openPodReconciler } = await import('../src/services/statefulset/reconciler.ts');
	// --max-learners does not apply, because the learner of a pod that cannot be scheduled would block all other pods.
	const changes = openChanges({ ...config, maxLearners: Number.MAX_SAFE_INTEGER }, actor, addresseeOf);
	return openPodReconciler(config, self, {
		role: () => (actor.leaderView.role === 'leader' ? 'leader' : actor.leaderView.leader === NO_MEMBER ? 'leaderless' : 'follower'),
		membership: () => actor.reader.read((view) => ({ members: list(view), removedIds: removedIds(view) })),
		addLearner: (url) => new Promise((done) => changes.add({ peerUrls: [url], learner: true }, done, MEMBER_IDENTITY)),
		progress: () => new Promise((done) => changes.leader.fetchProgress(done)),
		remove: (id) => new Promise((done) => changes.remove(id, done, MEMBER_IDENTITY)),
		logger,
	});
}

function openVars({ memberId }: Self, worker: ApiActor) {
	return varsRoute({
		memberId,
		describe: async () => ({
			commandLine: withoutSecrets(await commandLine()),
			descriptorLimit: await descriptorLimit(),
			memory: process.memoryUsage(),
		}),
		queryStatus: (done) => worker.queryStatus(done),
		isLeader: () => worker.leaderView.role === 'leader',
	});
}

function openFacts(config: Config, { memberId }: Self, readers: LmdbReaders) {
	return factsRoute(FACTS_PATH, async () => {
		const { collectFacts } = await import('../src/admin/doctor/member/collect.ts');
		return collectFacts(config, memberId, readers.sizes().usedBytes);
	});
}

interface SlowCallParts {
	readonly actor: ApiActor;
	readonly workerId: number;
	readonly logger: Logger;
}

async function openSlowCalls(config: Config, { actor: { stages }, workerId, logger }: SlowCallParts, workers: WorkerGroup) {
	const randomHex = (bytes: number): string => randomBytes(bytes).toString('hex');
	const options = { warningMilliseconds: config.warningUnaryRequestDuration };
	const calls = new SlowCalls(options, { stages, logger, clock: processClock, wallClock: () => Date.now(), randomHex });
	const busy = new BusyPrefixes();
	const tick = (): void => {
		calls.tick();
		busy.tick();
	};
	const timer = setInterval(tick, SLOW_TICK_MILLISECONDS).unref();
	const lists = workers.query('slow calls', () => calls.lists());
	const traced = await openTracedCalls(config, { actor: { stages }, logger });
	const watch = (methods: readonly MeteredMethod[]): void => {
		calls.watch(methods);
		traced.watch(methods);
		busy.watch(methods);
	};
	const close = (): Promise<void> => {
		clearInterval(timer);
		return traced.close();
	};
	const activity = () => ({ slow: calls.lists(), prefixes: [busy.counts()] });
	return { route: slowRoute(workerId, () => lists().then(mergeSlowLists)), activity, watch, close };
}

/** Loads the OpenTelemetry packages only if tracing is enabled. */
async function openTracedCalls(config: Config, { actor: { stages }, logger }: { readonly actor: Pick<ApiActor, 'stages'>; readonly logger: Logger }) {
	if (config.tracing === null) {
		return { watch: () => {}, close: () => Promise.resolve() };
	}
	const { openTraces } = await import('../src/server/tracing/open-telemetry.ts');
	const traces = openTraces(config.tracing, { version: QUORATE_VERSION, logger });
	const calls = new TracedCalls({ traces, stages, clock: processClock, wallClock: () => Date.now() });
	return { watch: (methods: readonly MeteredMethod[]) => calls.watch(methods), close: () => new Promise<void>((resolve) => traces.close(resolve)) };
}

interface MemberParts {
	readonly workerId: number;
	readonly actor: ApiActor;
	readonly readers: LmdbReaders;
	readonly addresseeOf: AddressOf;
	readonly logger: Logger;
}

function openMigrations(config: Config, { clusterId, memberId }: Self, { workerId, actor, readers, addresseeOf, logger }: MemberParts): Migrations {
	const hashMilliseconds = hashTimeoutMilliseconds(config.quotaBackendBytes);
	const others = () => actor.reader.read(list).filter(({ id }) => id !== memberId);
	const storage = { dataDirectory: config.dataDir, quotaBytes: config.quotaBackendBytes };
	return new Migrations(
		{ ...storage, clusterId, memberId, isFirstWorker: workerId === 0, requestMilliseconds: requestMillisecondsOf(config), hashMilliseconds },
		{
			worker: actor,
			logger,
			usedBytes: () => readers.sizes().usedBytes,
			peerHashes: (revision) =>
				Promise.all(
					others().map(async (member) => ({ name: member.name, hash: await callPeer(HASH, revision, addresseeOf(member), hashMilliseconds) })),
				),
			fetchKeys: (id) =>
				Promise.all(others().map(async (member) => (await callPeer(MIGRATION_KEY, id, addresseeOf(member), PEER_QUERY_MILLISECONDS))?.key ?? null)),
		},
	);
}

/** Returns null unless backups are configured and this is worker 0. */
async function openBackups(
	config: Config,
	self: Self,
	{ workerId, actor, readers, addresseeOf, logger }: MemberParts,
	migration: Migrations,
): Promise<BackupManager | null> {
	if (config.backups === null || workerId !== 0) {
		return null;
	}
	const { BackupManager } = await import('../src/services/backups/schedule/manager.ts');
	const members = () => actor.reader.read(list);
	const options = { settings: config.backups, selfId: self.memberId, clusterId: self.clusterId, dataDirectory: config.dataDir };
	return new BackupManager(options, {
		// A backup does not hold the state of a migration, so it would be incomplete, or no base for the log entries that follow it.
		leads: () => actor.leaderView.role === 'leader' && !migration.isForwarding,
		isMigrated: () => migration.isStarted,
		leader: () => members().find(({ slot }) => slot === actor.leaderView.leader)?.id ?? '',
		members,
		queryMember: async (id, order) => {
			const member = members().find((each) => each.id === id);
			return member === undefined ? null : callPeer(BACKUPS, order, addresseeOf(member), STATE_MILLISECONDS);
		},
		isCurrent: () => new Promise((resolve) => actor.awaitLinearizable((code) => resolve(code === 0))),
		revision: () => actor.reader.read(readStoreState).revision,
		store: () => ({ store: readers.path, usedBytes: readers.sizes().usedBytes }),
		logger,
	});
}

/** Every worker serves the backup routes. Queries for the backup state go to worker 0, which runs the backup manager. */
async function openBackupRoutes(
	{ backups: settings, dataDir }: Config,
	{ backupManager, actor, workers }: { readonly backupManager: BackupManager | null; readonly actor: ApiActor; readonly workers: WorkerGroup },
) {
	if (settings === null) {
		return [];
	}
	const { storedBackups } = await import('../src/services/backups/schedule/manager.ts');
	const query = workers.query('backups', (wants: boolean) => backupManager?.fetchState(wants) ?? null, REQUEST_MILLISECONDS);
	const fetchState = async (wants: boolean) => (await query(wants)).find((state) => state !== null) ?? null;
	return backupRoutes({ ...storedBackups({ settings, dataDirectory: dataDir }), fetchState }, actor);
}

type AddressOf = (member: { readonly id: string; readonly peerUrls: readonly string[] }) => RpcTarget;

async function openPeerClient(config: Config, { clusterId, memberId: selfId }: Self, logger: Logger) {
	const tls = await TlsMaterial.openIfSecured(config.peerTls, logger);
	const connections = new ConnectionPool();
	const addresseeOf: AddressOf = ({ id, peerUrls }) => ({
		urls: peerUrls,
		headers: identityHeaders({ clusterId, selfId, to: id }),
		tls,
		connections,
	});
	return { tls, connections, addresseeOf };
}

function peerQueries(addresseeOf: AddressOf): Pick<ApiActorPorts, 'fetchVersion' | 'queryLeader'> {
	return {
		fetchVersion: (member, done) => void fetchVersion(addresseeOf(member), VERSION_MILLISECONDS).then(done),
		queryLeader: (leader, request, done) => void callPeer(LEASES, request, addresseeOf(leader), LEASES_MILLISECONDS).then(done),
	};
}

function openChanges(config: Config, worker: ApiActor, addresseeOf: AddressOf): MemberChanges {
	return new MemberChanges(config, {
		worker,
		sha1: (bytes) => createHash('sha1').update(bytes).digest(),
		unixSeconds: () => Math.floor(Date.now() / 1_000),
		fetchPeerProgress: (member, done) => void callPeer(PROGRESS, {}, addresseeOf(member), PEER_QUERY_MILLISECONDS).then(done),
		requestTransfer: (member) => void callPeer(TRANSFER, {}, addresseeOf(member), PEER_QUERY_MILLISECONDS),
		later: (milliseconds, work) => void setTimeout(work, milliseconds).unref(),
	});
}

/**
 * SO_REUSEPORT would let a second member listen on the same port without an error. The main thread has already checked that the ports are free, but
 * it can miss a member that is starting at the same time. Worker 0 therefore checks again just before it listens.
 */
async function claimSharedPorts(config: Config, workerId: number): Promise<void> {
	if (workerId === 0 && config.apiLanes > 1) {
		await claimPorts(config.socketReusePort, clientClaimsOf(config));
	}
}

/** Workers share client ports through SO_REUSEPORT. URLs for which that is impossible, such as Unix sockets, are served only by worker 0. */
function frontEndOptions(config: Config, { memberId, clusterId }: Self, workerId: number) {
	const total = memoryBytes();
	const sharesPorts = config.apiLanes > 1 && process.platform === 'linux';
	const ours = (urls: readonly string[]): readonly string[] => urls.filter((url) => workerId === 0 || isSharedByWorkers(url));
	return {
		// Options that have the same name in Config and in the front end, such as limits and CORS origins.
		...config,
		memberId,
		clusterId,
		memory: { ...divideMemory(total, config), total },
		optionsOfAll: clusterWideOptions(config),
		joinSecurity: () => ({ options: clusterWideSecurity(config), client: readTrust(config.clientTls), peer: readTrust(config.peerTls) }),
		listenUrls: ours(config.listenClientUrls),
		listenHttpUrls: ours(config.listenClientHttpUrls),
		listenMetricsUrls: workerId === 0 ? config.listenMetricsUrls : [],
		reusePort: sharesPorts || config.socketReusePort,
		gateway: config.enableGrpcGateway,
		connectionsMax: config.laneConnectionsMax,
		addressConnectionsMax: config.laneAddressConnectionsMax,
		quotaBytes: config.quotaBackendBytes,
		namesByCertificate: config.auth.namesByCertificate,
		minLeaseTtlSeconds: minTtlSeconds(electionTicks(config), config.heartbeatInterval),
		keepAlive: {
			minTimeMs: config.grpcKeepaliveMinTime,
			intervalMs: config.grpcKeepaliveInterval,
			timeoutMs: config.grpcKeepaliveTimeout,
		},
	};
}

function dashboardOptions(config: Config, self: Self): DashboardOptions {
	return {
		memberId: self.memberId,
		heartbeatMs: config.heartbeatInterval,
		electionMs: config.electionTimeout,
		quotaBytes: config.quotaBackendBytes,
		v2AnonymousAccess: config.enableV2 && config.auth.v2AnonymousAccess,
		writes: config.dashboardWrites,
		maxRequestBytes: config.maxRequestBytes,
	};
}

function actorOptions(
	config: Config,
	self: Self,
	{ workerId, generation }: { readonly workerId: number; readonly generation: number },
): ApiActorOptions {
	const ticks = ticksOf(config.heartbeatInterval);
	return {
		workerId,
		boot: self.boot,
		selfSlot: toSlot(self.slot),
		readReplica: config.readReplica,
		generation,
		requestTicks: ticks(requestMillisecondsOf(config)),
		readRepeatTicks: ticks(READ_REPEAT_MILLISECONDS),
		drainTicks: ticks(DRAIN_MILLISECONDS),
		leaderlessTicks: ticks(LEADERLESS_ELECTIONS * config.electionTimeout),
		watchWorkerId: workerId % config.watchLanes,
		requestsMax: config.laneRequestsMax,
		bytesMax: config.laneBytesMax === WORKER_BYTES_MAX ? divideMemory(memoryBytes(), config).requests : config.laneBytesMax,
		disk: {
			tickMilliseconds: config.heartbeatInterval,
			measureTicks: ticks(CHECK_MILLISECONDS),
			stalledMilliseconds: STALLED_MILLISECONDS + config.electionTimeout,
		},
		publication:
			workerId === 0 ? { id: self.memberId, name: config.name, clientUrls: config.advertiseClientUrls, protocolVersion: PROTOCOL_VERSION } : null,
	};
}
