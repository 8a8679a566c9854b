/** The steps of `bench -- conditions` that measure a load on a healthy cluster. */
import { setTimeout as pause } from 'node:timers/promises';
import { must } from '../../src/base/assert.ts';
import { type Command, Driver } from '../../test/support/loads/driver.ts';
import type { PacketNetwork, Shape } from '../../test/support/network/packet-network.ts';
import { compacting, SLOW, USUAL } from '../disk/cases.ts';
import { Subject } from '../disk/subject.ts';
import type { Measured } from '../harness/results.ts';
import { latenciesOf } from '../harness/sample.ts';
import type { Session } from '../harness/session.ts';
import { KEYS } from '../latency/requests.ts';

/** `scale` multiplies the step's durations and sizes. */
export type Step<Result = Measured> = (session: Session, scale: number) => Promise<Result>;

const SETTLE_SECONDS = 0.3;

export function networkOf({ cluster }: Session): PacketNetwork {
	return must(cluster.network, 'a packet network');
}

/** Fills the store with small keys, and lets V8 optimize the request paths of every member. */
export function warmKeys(seconds: number): Step<void> {
	return async ({ driver }, scale) => {
		await driver.run({ mode: 'fill', ...KEYS });
		await driver.run({ mode: 'put-or-get', ...KEYS, clients: 24, seconds: seconds * scale });
	};
}

/** `name` is in the syntax of `bench -- load`. */
export function load(name: string, seconds: number, warmup = SETTLE_SECONDS): Step {
	return (session, scale) => session.measure(name, { warmup: warmup * scale, seconds: seconds * scale });
}

/** Drops the history of earlier loads first, which is longer on a faster system. */
export function compacted(step: Step): Step {
	return async (session, scale) => {
		await session.member.compact({ physical: true });
		await session.settle();
		return step(session, scale);
	};
}

export function restarted(step: Step): Step {
	return async (session, scale) => {
		await session.restart();
		return step(session, scale);
	};
}

/** Also counts the bytes between the members. The links are perfect again afterward, while the other systems are measured. */
export function onLinks(shape: Shape, step: Step): Step {
	return async (session, scale) => {
		const network = networkOf(session);
		await network.shape(shape);
		const before = await network.traffic();
		const measured = await step(session, scale).finally(() => network.shape({}));
		return { ...measured, figures: { peerBytes: ((await network.traffic()).bytes - before.bytes) / 1e3, ...measured.figures } };
	};
}

export function onDisk(milliseconds: number, step: Step): Step {
	return (session, scale) => {
		session.cluster.delayDisks(milliseconds);
		return step(session, scale);
	};
}

/** Sends requests for the small keys to one member, or to all of them. */
export function requests(at: 'leader' | 'follower' | 'all', command: Command, seconds: number): Step {
	return async (session, scale) => {
		if (at !== 'all') {
			await session.connect([(await session.cluster[at]()).endpoint], 1);
		}
		const result = await session.driver.run({ ...KEYS, ...command, warmup: SETTLE_SECONDS, seconds: seconds * scale });
		return { figures: latenciesOf(result), errors: result.errors };
	};
}

/** The gets arrive at random times. In a closed loop, most of them would fall between two fsyncs. */
export const getBesideWriters: Step = async (session, scale) => {
	const reader = new Driver(1, null);
	try {
		await reader.run({ mode: 'connect', endpoints: session.endpoints, connections: 1 });
		const timing = { ...KEYS, warmup: SETTLE_SECONDS, seconds: 3 * scale };
		const [writes, gets] = await Promise.all([
			session.driver.run({ mode: 'put', clients: 4, ...timing }),
			reader.run({ mode: 'get-serializable', rate: 200, ...timing }),
		]);
		const getErrors = Object.entries(gets.errors).map(([message, count]) => [`get: ${message}`, count]);
		return { figures: { ...latenciesOf(writes), ...latenciesOf(gets) }, errors: { ...writes.errors, ...Object.fromEntries(getErrors) } };
	} finally {
		reader.close();
	}
};

export const busyThrottled: Step = (session, scale) => {
	const subject = new Subject(session);
	subject.throttle(USUAL);
	return compacting({ rate: 500 }, { seconds: 15 * scale, cycles: 1 })(subject);
};

export const quietThrottled: Step = (session, scale) => {
	const subject = new Subject(session);
	subject.throttle(SLOW);
	return subject.measure({ rate: 10 }, () => pause(30_000 * scale));
};
