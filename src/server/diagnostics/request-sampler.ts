/**
 * Finds the busiest clients and key prefixes of the last ten seconds. It runs only while `rates` is being polled. It sees every call of a quiet
 * worker. On a busy one it takes a random sample, and each sampled call also stands for those that were skipped before it.
 */

import { must } from '../../base/assert.ts';
import type { CallMeter, CallSampler, MeteredCall } from '../../base/call-meter.ts';
import type { CallerState, PrefixState } from '../../protocol/interfaces/dashboard-state.ts';
import { isV2Method, READ_METHODS, WRITE_METHODS } from '../../protocol/interfaces/metered-methods.ts';
import type { SampledRate } from '../../protocol/thread-messages.ts';
import { keyOf, type ObservedMethod } from './observed-methods.ts';

export interface SamplerPorts {
	/** Returns the time in seconds on a monotonic clock. */
	readonly clock: () => number;
	/** Returns a number from 0 up to 1. */
	readonly random: () => number;
}

interface Sample extends Omit<SampledRate, 'perSecond'> {
	readonly at: number;
	/** The number of calls that this one stands for. */
	readonly calls: number;
}

const WINDOW_SECONDS = 10;
/** Rates over a shorter time are too noisy. */
const SPAN_SECONDS_MIN = 0.5;
/** After this many samples within a second, the sampler skips twice as many calls. That also bounds the number of samples that are kept. */
const SAMPLES_PER_SECOND = 200;
/** Sampling stops after this many seconds without a poll. */
const IDLE_TIMEOUT_SECONDS = 10;
const PREFIXES_MAX = 10;
const CALLERS_MAX = 3;
const FOLDERS = 2;

export class RequestSampler implements CallSampler {
	callsLeft = 1;
	readonly #ports: SamplerPorts;
	readonly #paths = new Map<CallMeter, ObservedMethod['path']>();
	/** Oldest first. */
	#samples: Sample[] = [];
	/** The mean number of calls per sample, and the number that was drawn for the next sample. */
	#stride = 1;
	#drawn = 1;
	#samplesLeft = SAMPLES_PER_SECOND;
	#callsInSecond = 0;
	#began = 0;
	/** Seconds until sampling stops, or 0 while it is off. */
	#secondsLeft = 0;

	constructor(ports: SamplerPorts) {
		this.#ports = ports;
	}

	watch(methods: readonly ObservedMethod[]): void {
		for (const { path, meter } of methods) {
			this.#paths.set(meter, path);
		}
	}

	/** Called once per second. */
	tick(): void {
		if (this.#secondsLeft === 0) {
			return;
		}
		this.#secondsLeft -= 1;
		this.#stride = Math.max(1, Math.ceil(this.#callsInSecond / SAMPLES_PER_SECOND));
		this.#samplesLeft = SAMPLES_PER_SECOND;
		this.#callsInSecond = 0;
		// After a flood, the skipped calls of the flood would otherwise be attributed to a much later call.
		if (this.#drawn > 2 * this.#stride) {
			this.#draw();
		}
		this.#expire();
		if (this.#secondsLeft === 0) {
			this.#samples = [];
			this.#install(null);
		}
	}

	/** Starts or extends sampling. */
	rates(): readonly SampledRate[] {
		const now = this.#ports.clock();
		if (this.#secondsLeft === 0) {
			this.#began = now;
			this.#install(this);
		}
		this.#secondsLeft = IDLE_TIMEOUT_SECONDS;
		this.#expire();
		const seconds = Math.min(WINDOW_SECONDS, now - this.#began);
		const rates = new Map<string, Omit<SampledRate, 'perSecond'> & { perSecond: number }>();
		for (const { client, access, isV2, prefix, calls } of seconds < SPAN_SECONDS_MIN ? [] : this.#samples) {
			rates.getOrInsertComputed(`${client} ${access} ${isV2} ${prefix}`, () => ({ client, access, isV2, prefix, perSecond: 0 })).perSecond +=
				calls / seconds;
		}
		return [...rates.values()];
	}

	sample(meter: CallMeter, call: MeteredCall): void {
		const path = must(this.#paths.get(meter) ?? null, 'call ended on an unregistered meter');
		const access = READ_METHODS.has(path) ? 'read' : WRITE_METHODS.has(path) ? 'write' : null;
		const request = access === null ? null : call.request;
		const prefix = request === null ? '' : prefixOf(keyOf(path, request));
		this.#samples.push({ at: this.#ports.clock(), client: call.remoteAddress, access, isV2: isV2Method(path), prefix, calls: this.#drawn });
		this.#callsInSecond += this.#drawn;
		this.#samplesLeft -= 1;
		if (this.#samplesLeft === 0) {
			this.#samplesLeft = SAMPLES_PER_SECOND;
			this.#stride *= 2;
		}
		this.#draw();
	}

	/** With a constant stride, a client that alternates between two prefixes could always be sampled at the same one. */
	#draw(): void {
		this.#drawn = 1 + Math.floor(this.#ports.random() * (2 * this.#stride - 1));
		this.callsLeft = this.#drawn;
	}

	#expire(): void {
		const oldest = this.#ports.clock() - WINDOW_SECONDS;
		this.#samples = this.#samples.filter(({ at }) => at > oldest);
	}

	#install(sampler: CallSampler | null): void {
		for (const meter of this.#paths.keys()) {
			meter.sampler = sampler;
		}
	}
}

/** `rates` are those of all API workers. Returns the busiest clients first. */
export function busiestCallers(rates: readonly SampledRate[]): readonly CallerState[] {
	return [...Map.groupBy(rates, ({ client }) => client)]
		.flatMap(([address, own]) => (address === null ? [] : [{ address, perSecond: rounded(sumOf(own)) }]))
		.sort((a, b) => b.perSecond - a.perSecond)
		.slice(0, CALLERS_MAX);
}

/** `rates` are those of all API workers. Returns the busiest prefixes first. */
export function busiestPrefixes(rates: readonly SampledRate[]): readonly PrefixState[] {
	const totals = { read: sumOf(rates, 'read'), write: sumOf(rates, 'write') };
	const shareOf = (own: readonly SampledRate[], access: 'read' | 'write'): number =>
		totals[access] === 0 ? 0 : rounded(sumOf(own, access) / totals[access]);
	const keyed = rates.filter(({ prefix }) => prefix !== '');
	return [...Map.groupBy(keyed, ({ isV2, prefix }) => `${isV2} ${prefix}`).values()]
		.map((own) => ({ own, perSecond: sumOf(own) }))
		.sort((a, b) => b.perSecond - a.perSecond)
		.slice(0, PREFIXES_MAX)
		.map(({ own }) => {
			const { prefix, isV2 } = must(own[0] ?? null, 'a rate in each group');
			return { prefix, ...(isV2 ? { isV2 } : {}), reads: shareOf(own, 'read'), writes: shareOf(own, 'write') };
		});
}

/** Returns up to two leading path segments of the key. If it has none, returns the key through its first ':', '.', '_' or '-'. */
export function prefixOf(key: string): string {
	let end = 0;
	for (let folder = key.startsWith('/') ? -1 : 0; folder < FOLDERS; folder++) {
		const slash = key.indexOf('/', end);
		if (slash === -1) {
			break;
		}
		end = slash + 1;
	}
	return end > 1 ? key.slice(0, end) : (/^\/?[^:._-]+[:._-]/.exec(key)?.[0] ?? key);
}

function sumOf(rates: readonly SampledRate[], only?: 'read' | 'write'): number {
	return rates.reduce((sum, { access, perSecond }) => sum + (only === undefined || access === only ? perSecond : 0), 0);
}

/** Keeps the status report small, because it is sent every second. */
function rounded(value: number): number {
	return value >= 100 ? Math.round(value) : Number(value.toPrecision(3));
}
