/** The options that give a benchmark a real bad network or a disk with latency. They need root. */
import type { Shape } from '../../test/support/network/packet-network.ts';
import type { BenchCluster, Layout } from './cluster.ts';
import { number, type Values } from './options.ts';

export const IMPAIRMENTS = {
	loss: number(null, 0, 'percentage of the packets between members that are lost; needs root'),
	jitter: number(null, 0, 'maximum extra delay of a packet between members, in milliseconds; needs root'),
	megabits: number(null, 0.1, 'bandwidth of each link between members, in Mbit/s; needs root'),
	diskLatency: number(null, 0, "milliseconds for each read and write of every member's disk; needs root"),
};
type Impairments = Values<typeof IMPAIRMENTS> & { readonly rtt?: number | null };

export function layoutFor({ rtt, loss, jitter, megabits, diskLatency }: Impairments): Layout {
	if (loss !== null && loss >= 100) {
		throw new Error(`--loss must be a percentage below 100, got ${loss}`);
	}
	return { hasPackets: (rtt ?? loss ?? jitter ?? megabits) !== null, ...(diskLatency !== null && { volume: { hasLatency: true } }) };
}

/** Has only the fields whose options were given. */
export function shapeFor({ loss, jitter, megabits }: Impairments): Shape {
	return { ...(loss !== null && { loss: loss / 100 }), ...(jitter !== null && { jitter }), ...(megabits !== null && { megabits }) };
}

/** A cluster starts without its impairments, so that it can be filled quickly. */
export async function impair(cluster: BenchCluster, options: Impairments): Promise<void> {
	await cluster.shape({ roundTrip: options.rtt ?? 0, ...shapeFor(options) });
	cluster.delayDisks(options.diskLatency ?? 0);
}
