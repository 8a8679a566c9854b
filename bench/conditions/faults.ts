/** The steps of `bench -- conditions` in which one member falls behind, while clients write to the others. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { must } from '../../src/base/assert.ts';
import { eventually } from '../../test/support/eventually.ts';
import type { Command } from '../../test/support/loads/driver.ts';
import type { Shape } from '../../test/support/network/packet-network.ts';
import type { BenchMember } from '../harness/member.ts';
import type { Measured } from '../harness/results.ts';
import { latenciesOf } from '../harness/sample.ts';
import { type Session, secondsOf } from '../harness/session.ts';
import type { Step } from '../runner/case.ts';
import { KEYS, onLinks } from '../runner/steps.ts';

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
const VALUE_BYTES = 1e6;
const CATCH_UP_MS_MAX = 75_000;
/** The leader keeps its log for a follower that has responded recently. */
const INACTIVE_AFTER_MS = 3_000;
const POLL_MS = 25;

/** Cuts off the leader for a minute, and measures from the repair until that member is current. */
export const healPartition: Step = async (session, scale) => {
	const { cluster } = session;
	const isolated = await cluster.leader();
	await cluster.shape(NEARBY);
	await cluster.shape({ isCut: true }, isolated);
	const [leader] = await Promise.all([cluster.successor(isolated), pause(60_000 * scale)]);
	await connectToOthers(session, isolated);
	await leader.put();
	return timeCatchUp(session, isolated, () => cluster.shape(NEARBY));
};

export function catchUp({ kind, megabytes, link: { megabits = 0, ...link } }: Backlog): Step {
	return async (session, scale) => {
		const { cluster } = session;
		const network = must(cluster.network, 'a packet network');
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
