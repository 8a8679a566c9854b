/** `upgrade --check` for a running cluster: checks the members' versions and flags, and whether the cluster tolerates a rolling restart. */
import { PROTOCOL_VERSION, QUORATE_VERSION, releaseOf } from '../../../base/version.ts';
import { readFlags } from '../../../config/read-flags.ts';
import type { MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { type ClusterPorts, isReportedDown, watch } from '../cluster/examine.ts';
import { alertToFinding, titleOf } from '../cluster/rules.ts';
import { type Diagnosis, type Finding, sortedBySeverity, type Unchecked } from '../finding.ts';
import { judgePause, judgeVersions, upgradeSteps } from './rules.ts';

const CLUSTER_METRIC = /^quorate_cluster_protocol_version (\d+)$/m;
const DOWNGRADE_METRIC = /^quorate_cluster_downgrade_target ([1-9]\d*)$/m;
const MEMBER_METRIC = /^quorate_member_protocol_version\{[^\n]*?\bid="([0-9a-f]+)"[^\n]*\} ([1-9]\d*)$/gm;

/** Serves the member's command line, with secrets redacted. */
const VARS_PATH = '/debug/vars';
const OK = 200;
const PROGRAM = /(?:^|\/)(?:main|launcher|quorate)(?:\.[jt]s)?$/;

export async function checkClusterUpgrade(ports: Pick<ClusterPorts, 'events' | 'page'>): Promise<Diagnosis> {
	const { state } = await watch(ports);
	const { members, alerts } = state;
	const running = members.filter((member) => !isReportedDown(member, state));
	const flagResults = await Promise.all(running.map((member) => checkFlags(member, ports)));
	const critical = alerts.filter(({ severity }) => severity === 'critical').map((alert) => alertToFinding(alert, members));
	const metrics = await Promise.all(running.map((member) => readMetrics(member, ports)));
	const steps =
		critical.length > 0 ? ['fix the critical findings first: restarting a member now could cost the cluster its quorum'] : upgradeSteps(state);
	return {
		seen: `versions, flags and health of ${members.length} ${members.length === 1 ? 'member' : 'members'}`,
		findings: sortedBySeverity([...critical, ...judgeVersions(state), ...judgePause(state), ...flagResults.flatMap(({ findings }) => findings)]),
		unseen: flagResults.flatMap(({ unseen }) => unseen),
		plan: [...describeVersions(members, metrics), ...steps],
	};
}

/** Returns an empty string if the member serves no metrics at its client URL. */
async function readMetrics({ clientUrls }: MemberRow, { page }: Pick<ClusterPorts, 'page'>): Promise<string> {
	const url = clientUrls.find((each) => !each.startsWith('unix'));
	const response = url === undefined ? null : await page(url, '/metrics').catch(() => null);
	return response?.status === OK ? response.text : '';
}

interface Checked {
	readonly findings: readonly Finding[];
	readonly unseen: readonly Unchecked[];
}

/** Checks only the flag names, because values may be redacted. */
async function checkFlags(member: MemberRow, { page }: Pick<ClusterPorts, 'page'>): Promise<Checked> {
	const where = titleOf(member);
	const url = member.clientUrls.find((each) => !each.startsWith('unix'));
	const response = url === undefined ? null : await page(url, VARS_PATH).catch(() => null);
	const args = response?.status === OK ? argsOf(response.text) : null;
	if (args === null) {
		const why = 'the member does not report its flags: on its machine, run quorate upgrade --check -- FLAGS';
		return { findings: [], unseen: [{ where, why }] };
	}
	const read = readFlags(args);
	return { findings: read.ok ? [] : [rejectedFlagFinding(where, read.problem.line)], unseen: [] };
}

function argsOf(text: string): readonly string[] | null {
	try {
		const { cmdline } = JSON.parse(text) as { readonly cmdline?: readonly string[] };
		const program = cmdline?.findIndex((arg) => PROGRAM.test(arg)) ?? -1;
		return program === -1 ? null : (cmdline?.slice(program + 1) ?? null);
	} catch {
		return null;
	}
}

function rejectedFlagFinding(where: string, line: string): Finding {
	return {
		name: 'optionRefused',
		severity: 'critical',
		where,
		what: `This version rejects the flags of ${where}: ${line}`,
		why: 'The member would exit with code 2.',
		remedy: 'remove the flag from that member, or use its replacement from quorate --help',
	};
}

/** Formats each member's release and protocol version. `pages` holds the /metrics responses. Since 0.2.0, each response covers all members. */
function describeVersions(members: readonly MemberRow[], pages: readonly string[]): readonly string[] {
	const page = pages.find((each) => CLUSTER_METRIC.test(each)) ?? '';
	const protocols = new Map([...page.matchAll(MEMBER_METRIC)].map(([, id, version]) => [id, version]));
	const rows = members.map((member) => {
		const protocol = protocols.get(member.id);
		return `${titleOf(member)} ${member.state?.version ?? 'unknown'}${protocol === undefined ? '' : ` (protocol ${protocol})`}`;
	});
	const [cluster, target] = [CLUSTER_METRIC, DOWNGRADE_METRIC].map((pattern) => pattern.exec(page)?.[1]);
	const own = `this program is ${QUORATE_VERSION} (protocol ${PROTOCOL_VERSION})`;
	const level = cluster === undefined ? 'no member reports a cluster version' : `the cluster version is ${cluster} (${releaseOf(Number(cluster))})`;
	return [
		`versions: ${rows.join(', ')}; ${level}; ${own}`,
		...(target === undefined
			? []
			: [
					`a downgrade to ${releaseOf(Number(target))} is enabled and prevents the cluster version from rising: cancel it with quorate ctl downgrade cancel`,
				]),
	];
}
