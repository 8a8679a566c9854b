/**
 * Checks the source's members for v2 data, which is not migrated, for clients that still watch them, and for what would weaken the fence. A check
 * that cannot run is reported as such.
 */
import { readMetric } from '../../base/text/metric-lines.ts';
import { compareVersions } from '../../base/text/version-order.ts';
import type { Report } from '../../state/migration/record.ts';
import type { SourceClient, SourceMember, SourceStatus } from './source.ts';

/** A member that responds at one of the endpoints. */
export type Responder = Pick<SourceStatus, 'endpoint' | 'memberId' | 'version'>;

export interface SurveyOptions {
	readonly responders: readonly Responder[];
	readonly voters: readonly SourceMember[];
	readonly discardsV2: boolean;
	readonly isAuthEnabled: boolean;
	readonly allowsAuthBypass: boolean;
}

type Pages = Pick<SourceClient, 'page' | 'endpoint'>;

/** etcd 3.6 has no v2 API. Before it, a NOSPACE alarm replaces the effect of a CORRUPT alarm, and a rejected put can still raise that alarm. */
const MODERN = '3.6.0';
/** Before this version, raising an alarm replaces etcd's applier with one that has no permission checks. No API call restores them under an alarm. */
const KEEPS_AUTH = '3.5.36';
const QUOTA_MARGIN_BYTES = 16 * 2 ** 20;
const V2_ADVICE = 'v2 data is not moved; use quorate migrate start --discard-v2 to accept that';
export const AUTH_BYPASS_ADVICE = `upgrade etcd to ${KEEPS_AUTH} or later, or use quorate migrate start --allow-auth-bypass to accept that`;

export async function surveySource(
	source: Pages,
	options: SurveyOptions,
): Promise<Required<Pick<Report, 'obstacles' | 'sourceWatchers' | 'sourceVoters' | 'unchecked' | 'authBypass'>>> {
	const { responders, voters, discardsV2, isAuthEnabled, allowsAuthBypass } = options;
	const missing = voters.filter(({ id }) => !responders.some(({ memberId }) => memberId === id)).map(({ id, name }) => name || id);
	const [v2, metrics] = await Promise.all([
		surveyV2(source, discardsV2 ? [] : responders),
		Promise.all(responders.map((responder) => surveyMetrics(source, responder))),
	]);
	const authBypass = isAuthEnabled ? authBypassOf(responders, missing) : '';
	return {
		obstacles: [
			...v2.obstacles,
			...metrics.flatMap(({ obstacles }) => obstacles),
			...(authBypass === '' || allowsAuthBypass ? [] : [`${authBypass}: ${AUTH_BYPASS_ADVICE}`]),
		],
		sourceWatchers: metrics.reduce((sum, { watchers }) => sum + watchers, 0),
		sourceVoters: voters.length,
		unchecked: [
			...missing.map((name) => `etcd's member ${name} for watching clients, because it responds at no URL in --source`),
			...metrics.flatMap(({ unchecked }) => unchecked),
			...v2.unchecked,
		],
		authBypass,
	};
}

/** Describes the members on which the fence disables authorization, or returns an empty string. `unknown` names members that did not respond. */
export function authBypassOf(responders: readonly Responder[], unknown: readonly string[] = []): string {
	const versions = new Set(responders.filter(({ version }) => !isAtLeast(version, KEEPS_AUTH)).map(({ version }) => version));
	const affected = [...versions, ...unknown.map((name) => `the unknown version of its member ${name}`)];
	return affected.length === 0 ? '' : `the fence turns off etcd's authorization (${affected.join(', ')}), so that any client can become root there`;
}

export function mayHaveV2({ version }: Responder): boolean {
	return !isAtLeast(version, MODERN);
}

/** Checks for v2 keys. All members have the same keys, so one listing is enough. A 404 means that the member does not serve the v2 API. */
export async function surveyV2(
	source: Pages,
	responders: readonly Responder[],
): Promise<{ readonly obstacles: readonly string[]; readonly unchecked: readonly string[] }> {
	const old = responders.filter(mayHaveV2);
	const pages = await Promise.all(old.map(({ endpoint }) => source.page(endpoint, '/v2/keys/')));
	if (pages.some((page) => page?.status === 401 || page?.status === 403)) {
		return { obstacles: [`etcd serves the v2 API, but does not allow its keys to be listed: ${V2_ADVICE}`], unchecked: [] };
	}
	const listings = pages.flatMap((page) => (page?.status === 200 && page.text.includes('"dir":true') ? [page.text] : []));
	if (listings.length > 0) {
		return { obstacles: listings.some((text) => text.includes('"nodes":[{')) ? [`etcd has v2 keys: ${V2_ADVICE}`] : [], unchecked: [] };
	}
	const unread = old.filter((_, i) => pages[i]?.status !== 404).map(({ endpoint }) => endpoint);
	return { obstacles: [], unchecked: unread.length === 0 ? [] : [`etcd for v2 keys, because /v2/keys cannot be read at ${unread.join(',')}`] };
}

/** `watchers` does not count the driver's own stream. */
async function surveyMetrics(
	source: Pages,
	{ endpoint, version }: Responder,
): Promise<{ readonly watchers: number; readonly obstacles: readonly string[]; readonly unchecked: readonly string[] }> {
	const page = await source.page(endpoint, '/metrics');
	const lines = page?.text.split('\n') ?? [];
	const metric = (name: string): number => readMetric(lines, name) ?? Number.NaN;
	const streams = metric('etcd_debugging_mvcc_watch_stream_total');
	const quota = metric('etcd_server_quota_backend_bytes');
	// A negative quota is disabled.
	const isQuotaHarmless = isAtLeast(version, MODERN) || quota <= 0;
	const freeBytes = isQuotaHarmless ? Number.POSITIVE_INFINITY : quota - metric('etcd_mvcc_db_total_size_in_bytes');
	const unknown = [...(Number.isNaN(streams) ? ['watching clients'] : []), ...(Number.isNaN(freeBytes) ? ['a nearly full quota'] : [])];
	const nearQuota = `etcd at ${endpoint} is within 16 MiB of its quota, and a NOSPACE alarm would lift the fence: defragment it, or raise its quota`;
	return {
		watchers: Math.max(0, (streams || 0) - Number(source.endpoint === endpoint)),
		obstacles: freeBytes < QUOTA_MARGIN_BYTES ? [nearQuota] : [],
		unchecked: unknown.length === 0 ? [] : [`etcd at ${endpoint} for ${unknown.join(' and ')}, because /metrics cannot be read there`],
	};
}

/** False if the version cannot be parsed. */
function isAtLeast(version: string, least: string): boolean {
	return compareVersions(version, least) >= 0;
}
