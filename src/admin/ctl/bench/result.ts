/** The result of `bench`, which is also the format of its JSON file. All latencies are in milliseconds. */
import { parseObject } from '../../../base/json.ts';

export const RESULT_FORMAT = 'quorate-bench/1';

/** The measured requests and their titles. `watch` is the time from the scheduled start of a put until a watcher at the same member has its event. */
export const REQUESTS = { put: 'put', get: 'linearizable get', serializableGet: 'serializable get', renew: 'lease renewal', watch: 'watch event' };
export type RequestName = keyof typeof REQUESTS;
export const REQUEST_NAMES = Object.keys(REQUESTS) as readonly RequestName[];

export interface Result {
	readonly format: typeof RESULT_FORMAT;
	readonly startedAt: string;
	/** `unknown` if no member's metrics could be read. */
	readonly product: 'quorate' | 'etcd' | 'unknown';
	readonly prefix: string;
	readonly valueBytes: number;
	readonly limitMilliseconds: number | null;
	/** The leader is first. */
	readonly members: readonly MemberResult[];
	readonly steps: readonly Step[];
	/** Refers to the first step. */
	readonly breakdown: Breakdown | null;
	/** The sentences that follow the table. */
	readonly notes: readonly string[];
}

export interface MemberResult {
	/** In hex. */
	readonly id: string;
	readonly name: string;
	/** At the start of the run. `member` if the leader is unknown. */
	readonly role: 'leader' | 'follower' | 'learner' | 'member';
	/** The URL at which the member was measured, or null if it was not reached. */
	readonly url: string | null;
}

export interface Step {
	/** Requests per second of each kind at each member. */
	readonly rate: number;
	readonly seconds: number;
	readonly rows: readonly Row[];
	/** The requests that the load generator itself sent late, and the longest such delay. */
	readonly generator: { readonly requests: number; readonly late: number; readonly delayMax: number };
	/** The seconds since the start of the step at which a response first had a higher Raft term. */
	readonly elections: readonly number[];
}

/** A failed or unanswered request counts as slower than any other. A latency is null if it falls on such a request. */
export interface Row {
	/** The ID of the member. */
	readonly member: string;
	readonly request: RequestName;
	readonly requests: number;
	readonly failed: number;
	readonly unanswered: number;
	readonly min: number | null;
	readonly mean: number | null;
	readonly p50: number | null;
	readonly p90: number | null;
	readonly p99: number | null;
	readonly max: number | null;
	/** The slowest request that was scheduled in each second. */
	readonly maxBySecond: readonly (number | null)[];
	readonly firstError: string | null;
}

/** The parts of the mean latency of a put at the leader. */
export interface Breakdown {
	readonly put: number;
	/** The fastest serializable get, which is little more than the round trip from this machine. */
	readonly client: number;
	/** The RTT from the leader to the member that completes the quorum. */
	readonly network: number;
	/** The WAL fsync that the put waits for. Null, like `other`, unless the metrics of all voters could be read. */
	readonly disk: number | null;
	readonly other: number | null;
}

/** How the title of the page with the charts begins. */
export const PAGE_TITLE = 'quorate bench';

type Check = (value: unknown) => boolean;

const isText: Check = (value) => typeof value === 'string';
const isAmount: Check = (value) => typeof value === 'number' && value >= 0 && value <= Number.MAX_SAFE_INTEGER;
const isLatency: Check = (value) => value === null || isAmount(value);
const LIST_LENGTH_MAX = 4_096;

function listOf(isItem: Check): Check {
	return (value) => Array.isArray(value) && value.length <= LIST_LENGTH_MAX && value.every(isItem);
}

function objectOf(fields: Readonly<Record<string, Check>>): Check {
	return (value) => typeof value === 'object' && value !== null && Object.entries(fields).every(([name, is]) => is(Reflect.get(value, name)));
}

const isRow = objectOf({
	member: isText,
	firstError: (value) => value === null || isText(value),
	request: (value) => REQUEST_NAMES.some((name) => name === value),
	...{ failed: isAmount, unanswered: isAmount, p50: isLatency, p90: isLatency, p99: isLatency, max: isLatency, maxBySecond: listOf(isLatency) },
});

const isGenerator = objectOf({ requests: isAmount, late: isAmount, delayMax: isAmount });

/** Checks the fields that a comparison shows. */
const isResult = objectOf({
	format: (value) => value === RESULT_FORMAT,
	...{ startedAt: isText, product: isText, valueBytes: isAmount },
	members: listOf(objectOf({ id: isText, name: isText, role: isText })),
	steps: listOf(objectOf({ rate: isAmount, seconds: isAmount, rows: listOf(isRow), elections: listOf(isAmount), generator: isGenerator })),
});

/** Returns null if the text is not a result with at least one step. */
export function parseResult(text: string): Result | null {
	const value: unknown = parseObject(text);
	return isResult(value) && (value as Result).steps.length > 0 ? (value as Result) : null;
}

export function rowOf(step: Step | undefined, member: Pick<MemberResult, 'id'> | undefined, request: RequestName): Row | null {
	return step?.rows.find((row) => row.member === member?.id && row.request === request) ?? null;
}

/** Returns the row with the highest p99, or null if the step has no rows. */
export function slowestRow({ rows }: Step): Row | null {
	const p99Of = ({ p99 }: Row): number => p99 ?? Number.MAX_VALUE;
	return rows.reduce<Row | null>((slowest, row) => (slowest === null || p99Of(row) > p99Of(slowest) ? row : slowest), null);
}
