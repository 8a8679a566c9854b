/** The case that counts elections while all members are healthy, but their links have delay, jitter, loss and connection resets. */
import type { Link } from '../../test/support/network/link-delay.ts';
import { atLeast, atMost, audit, countOf, merged, pauses, writeP50 } from './evaluate.ts';
import { type Case, type Context, type Evaluate, hold, withTrial } from './trial.ts';

const LINK: Link = { roundTrip: 50, jitter: 10, loss: 0.01 };
const RESET_EVERY_SECONDS = 5;
/** The links that are reset, in rotation. Members are counted from the leader. The last entry is how the leader's death appears to its followers. */
const RESETS: readonly (readonly (readonly [number, number])[])[] = [
	[[0, 1]],
	[[1, 2]],
	[[0, 2]],
	[
		[0, 1],
		[0, 2],
	],
];
/** A reset finds no connection if the members have not reconnected since the previous one. */
const EFFECTIVE_SHARE_MIN = 0.9;

export const FLAKY_CASE: Case = {
	name: 'flaky',
	about: 'links with 50 ms RTT, jitter, 1 % loss (modelled as retransmission delay) and connection resets',
	hasEtcd: true,
	seconds: 600,
	measure,
};

function measure(context: Context): Promise<Evaluate> {
	return withTrial(context, { members: 3, link: () => LINK }, async (trial) => {
		const { cluster } = trial;
		const { members } = cluster;
		await trial.send({ kind: 'put', members, rate: 20 }, { kind: 'get', members, rate: 5 });
		const firstTerm = await trial.term();
		const resets: number[] = [];
		let second = 0;
		const span = await hold(context.seconds, async (share) => {
			context.showProgress(share);
			if (second++ % RESET_EVERY_SECONDS === 1) {
				const leader = members.indexOf(await cluster.leader());
				const pairs = RESETS[resets.length % RESETS.length] ?? [];
				resets.push(pairs.reduce((sum, [a, b]) => sum + cluster.resetLink([(leader + a) % 3, (leader + b) % 3]), 0));
			}
		});
		const elections = (await trial.term()) - firstTerm;
		const { losses } = cluster;
		const { parts, milliseconds } = cluster.held;
		const recording = await trial.finish();
		return () => {
			const figures = {
				elections,
				'connections reset': resets.reduce((sum, count) => sum + count, 0),
				'chunks: forwarded, lost': [parts, losses],
				'mean one-way delay ms': milliseconds / parts,
				'write p50 ms': writeP50(recording.operations, span),
				'longest pause ms': Math.max(...pauses(recording.operations, [span])),
			};
			const effective = resets.filter((count) => count > 0).length;
			const verdicts = [
				atLeast('resets that closed a connection', effective, Math.max(1, Math.ceil(resets.length * EFFECTIVE_SHARE_MIN))),
				atLeast('lost packets', losses, 1),
				atMost('failed writes', countOf(recording.operations, 'put', 'failed'), 0),
			];
			return merged({ figures, verdicts }, audit(recording));
		};
	});
}
