/** The steps of `bench -- conditions` in which one member fails or falls behind, while clients write to the others. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { eventually } from '../../test/support/eventually.ts';
import type { Command } from '../../test/support/loads/driver.ts';
import type { Shape } from '../../test/support/network/packet-network.ts';
import type { BenchMember } from '../harness/member.ts';
import type { Measured } from '../harness/results.ts';
import { latenciesOf } from '../harness/sample.ts';
import { type Session, secondsOf } from '../harness/session.ts';
import { KEYS } from '../latency/requests.ts';
import { LOST_SECONDS } from '../leadership/failover.ts';
import { Trial } from '../leadership/trial.ts';
import { networkOf, onLinks, type Step } from './steps.ts';

interface Backlog {
	/** In a `burst`, the follower keeps running while the values are written. Otherwise it is stopped, and then needs entries or a snapshot. */
	readonly kind: 'burst' | 'entries' | 'snapshot';
	readonly megabytes: number;
	/** The bandwidth limit applies only to what the follower receives. */
	readonly link: Shape;
}

export const NEARBY: Shape = { roundTrip: 2 };
/** With these flags, a follower that misses FILLER needs a snapshot, but one that misses only the light writer does not. */
export const SHORT_LOG = ['--snapshot-count=200', '--snapshot-catchup-entries=600'];
const FILLER: Command = { mode: 'put-each', prefix: '/missed/', keys: 1_500, valueBytes: 1, clients: 100 };
const LIGHT_WRITER: Command = { mode: 'put', ...KEYS, valueBytes: 16, rate: 5 };
/** A put that etcd has forwarded to a failed leader would wait for 7 s. This timeout is shorter, but outlasts an election. */
const FAILOVER_WRITER: Command = { mode: 'put', ...KEYS, rate: 200, warmup: 0.5, timeout: 3 };
const VALUE_BYTES = 1e6;
const CATCH_UP_MS_MAX = 75_000;
/** The leader keeps its log for a follower that has responded recently. */
const INACTIVE_AFTER_MS = 3_000;
const POLL_MS = 25;

/** The leader returns `awaySeconds` after the failover. */
export function failOver(fault: 'kill' | 'cut', awaySeconds = 0): Step {
	return async (session) => {
		const { cluster } = session;
		const network = networkOf(session);
		const leader = await cluster.leader();
		await network.shape(NEARBY);
		await connectToOthers(session, leader);
		const { longestGap, errors } = await session.runDuring(FAILOVER_WRITER, async () => {
			await (fault === 'kill' ? leader.kill() : network.shape({ isCut: true }, { host: cluster.members.indexOf(leader) }));
			await (await cluster.successor(leader)).put();
			await pause(300);
		});
		await pause(1_000 * awaySeconds);
		await network.shape(NEARBY);
		if (fault === 'kill') {
			leader.launch();
		}
		await leader.untilHealthy();
		return { figures: { longestGap }, errors };
	};
}

/** With --tuning=auto, a leader that returns soon has only stalled, and the timeout rises. A lost machine stays away for longer. */
export const loseMachine: Step = async (session, scale) => {
	await networkOf(session).shape(NEARBY);
	await new Trial(session).untilTuned({ system: session.name, flags: (session.member.options.flags ?? []).join(' ') });
	return failOver('cut', LOST_SECONDS)(session, scale);
};

/** Cuts off the leader for a minute, and measures from the repair until that member is current. */
export const healPartition: Step = async (session, scale) => {
	const { cluster } = session;
	const network = networkOf(session);
	const isolated = await cluster.leader();
	await network.shape(NEARBY);
	await network.shape({ isCut: true }, { host: cluster.members.indexOf(isolated) });
	const [leader] = await Promise.all([cluster.successor(isolated), pause(60_000 * scale)]);
	await connectToOthers(session, isolated);
	await leader.put();
	return timeCatchUp(session, isolated, () => network.shape(NEARBY));
};

export function catchUp({ kind, megabytes, link: { megabits = 0, ...link } }: Backlog): Step {
	return async (session, scale) => {
		const { cluster } = session;
		const network = networkOf(session);
		const [leader, follower] = [await cluster.leader(), await cluster.follower()];
		const inbound = { to: cluster.members.indexOf(follower) };
		const bytes = Math.round(1e6 * megabytes * scale);
		await connectToOthers(session, follower);
		if (kind === 'snapshot') {
			// After an earlier snapshot, the leader keeps its log for this follower until a checkpoint finds it current.
			await session.driver.run(FILLER);
		}
		if (kind !== 'burst') {
			await follower.stop();
			await (kind === 'snapshot' ? replaceStore(session, leader, bytes) : putRandom(leader, bytes));
		}
		const before = await network.traffic(inbound);
		let startup = 0;
		const begin = async (): Promise<void> => {
			await network.shape({ ...link, megabits }, inbound);
			if (kind === 'burst') {
				await putRandom(leader, bytes);
			} else {
				startup = await secondsOf(() => launchUntilListening(follower));
			}
		};
		const measured = await onLinks(link, () => timeCatchUp(session, follower, begin))(session, scale);
		if (kind !== 'burst' && /applied snapshot|installing a snapshot/.test(follower.readLog()) !== (kind === 'snapshot')) {
			throw new Error(`the follower caught up ${kind === 'snapshot' ? 'without' : 'with'} a snapshot`);
		}
		const peerBytes = ((await network.traffic(inbound)).bytes - before.bytes) / 1e3;
		const wireRatio = ((measured.figures.catchUp ?? Number.NaN) - startup) / ((8 * bytes) / (1e6 * megabits));
		return { ...measured, figures: { ...measured.figures, peerBytes, startup, ...(megabits > 0 && { wireRatio }) } };
	};
}

/** Measures from the call of `begin` until the member has every write up to its return. */
async function timeCatchUp(session: Session, member: BenchMember, begin: () => Promise<void>): Promise<Measured> {
	const leader = await session.cluster.successor(member);
	let seconds = 0;
	const result = await session.runDuring(LIGHT_WRITER, async () => {
		seconds = await secondsOf(async () => {
			await begin();
			const { revision } = await leader.client.status();
			const isCurrent = async (): Promise<boolean> => (await member.client.status()).revision >= revision;
			await eventually(isCurrent, { what: `${member.name} to catch up`, withinMs: CATCH_UP_MS_MAX, everyMs: POLL_MS });
		});
	});
	return { figures: { ...latenciesOf(result), catchUp: seconds }, errors: result.errors };
}

async function connectToOthers(session: Session, excluded: BenchMember): Promise<void> {
	await session.connect(session.endpoints.filter((endpoint) => endpoint !== excluded.endpoint));
}

function launchUntilListening(member: BenchMember): Promise<void> {
	const isListening = async (): Promise<boolean> => {
		const socket = connect(member.options.peerPort, member.options.host);
		await once(socket, 'connect').finally(() => socket.destroy());
		return true;
	};
	member.launch();
	return member.until('listening', isListening, POLL_MS);
}

/** The values cannot be compressed, so their size gives the time on the wire. */
async function putRandom(leader: BenchMember, bytes: number): Promise<void> {
	for (let offset = 0; offset < bytes; offset += VALUE_BYTES) {
		await leader.call('kv/put', { key: btoa(`random/${offset}`), value: randomBytes(Math.min(VALUE_BYTES, bytes - offset)).toString('base64') });
	}
}

/** Leaves only the new values in the store, and pushes them out of the Raft log. */
async function replaceStore({ driver }: Session, leader: BenchMember, bytes: number): Promise<void> {
	await pause(INACTIVE_AFTER_MS);
	await leader.call('kv/deleterange', { key: btoa('random/'), range_end: btoa('random0') });
	await putRandom(leader, bytes);
	await driver.run(FILLER);
	await leader.call('kv/deleterange', { key: btoa('/'), range_end: btoa('0') });
	await leader.compact({ physical: true });
}
