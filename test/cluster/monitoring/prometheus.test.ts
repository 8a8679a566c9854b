/**
 * Runs Debian's Prometheus against three members. It must scrape their metrics, accept the rules in config/prometheus and every query of the Grafana
 * dashboard, and fire alerts when members are down.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { DASHBOARD_METRICS } from '../../clients/metric-names.ts';
import { makeTempDirectory, removeTempDirectory } from '../../support/cleanup.ts';
import { eventually } from '../../support/eventually.ts';
import { type Cluster, startCluster } from '../../support/members/cluster.ts';
import type { Member } from '../../support/members/member.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { run } from '../../support/processes/run.ts';
import { ServerProcess } from '../../support/processes/server-process.ts';
import { ETCD_ALERTS, ETCD_DASHBOARD, ETCD_NAMES } from './etcd-dashboards.ts';

const CONFIG = new URL('../../../config/', import.meta.url);
const RULES = new URL('prometheus/rules.yml', CONFIG);
const DASHBOARD = new URL('grafana/quorate.json', CONFIG);
const WITHIN_MS = 60_000;

interface Alert {
	readonly state: string;
	readonly labels: Readonly<Record<string, string>>;
}

/** Calls the Prometheus HTTP API and returns the data. An API error fails the test. */
async function callApi<T>(url: string, path: string): Promise<T> {
	const response = await fetch(`${url}/api/v1/${path}`);
	const { status, data, error } = (await response.json()) as { readonly status: string; readonly data: T; readonly error?: string };
	assert.equal(status, 'success', `${path}: ${error}`);
	return data;
}

/** Returns the rules with every `for` duration shortened to one second. */
function fastRules(): string {
	const text = readFileSync(RULES, 'utf8');
	assert.match(text, /for: \d+m/);
	return text.replaceAll(/for: \d+m/g, 'for: 1s');
}

let cluster: Cluster | undefined;
let directory = '';
let prometheus: ServerProcess | undefined;
let url: string;

before(async () => {
	cluster = await startCluster(3, { env: { PREBUILDS_ONLY: '1' }, flags: { 'unsafe-allow-unpatched-lmdb': 'true' } });
	directory = makeTempDirectory('prometheus');
	const [port] = await freePorts(1);
	url = `http://127.0.0.1:${port}`;
	const targets = cluster.members.map(({ clientUrl }) => new URL(clientUrl).host);
	const config = {
		global: { scrape_interval: '1s', evaluation_interval: '1s' },
		rule_files: ['rules.yml'],
		scrape_configs: [{ job_name: 'quorate', static_configs: [{ targets }] }],
	};
	mkdirSync(join(directory, 'data'));
	writeFileSync(join(directory, 'rules.yml'), fastRules());
	// JSON is YAML.
	writeFileSync(join(directory, 'prometheus.yml'), JSON.stringify(config));
	prometheus = new ServerProcess({
		name: 'prometheus',
		command: 'prometheus',
		args: [
			`--config.file=${join(directory, 'prometheus.yml')}`,
			`--storage.tsdb.path=${join(directory, 'data')}`,
			`--web.listen-address=127.0.0.1:${port}`,
		],
		// The process lives for only seconds, and would spend half its CPU time on garbage collection.
		env: { GOGC: '400' },
		isReady: (line) => line.includes('Server is ready to receive web requests'),
	});
	await prometheus.start();
});

after(async () => {
	await prometheus?.stop();
	await cluster?.destroy();
	removeTempDirectory(directory);
});

function members(): readonly Member[] {
	assert.ok(cluster !== undefined, 'the cluster was not started');
	return cluster.members;
}

test('cluster: prometheus: promtool accepts the rules', async () => {
	const { code, stdout, stderr } = await run('promtool', ['check', 'rules', RULES.pathname], {});
	assert.equal(code, 0, `${stdout}${stderr}`);
});

test("cluster: prometheus: every panel and alert of etcd's mixin, and every metric that dashboards use, has data", async () => {
	for (const { client } of members()) {
		await client.put('a', '1');
		await client.get('a');
	}
	const names = [...DASHBOARD_METRICS, ...ETCD_NAMES, 'process_cpu_wait_seconds_total', 'process_cpu_throttled_seconds_total'].map(
		(name) => `{__name__=~"${name}(_bucket)?",job="quorate"}`,
	);
	let empty: readonly string[] = [...ETCD_DASHBOARD, ...ETCD_ALERTS, ...names];
	const poll = async (): Promise<boolean> => {
		const results = await Promise.all(empty.map(async (expression) => [expression, await valuesOf(url, expression)] as const));
		empty = results.filter(([, values]) => values.length === 0).map(([expression]) => expression);
		return empty.length === 0;
	};
	// Rates need a few scrapes.
	await eventually(poll, { what: 'every expression to return data', withinMs: WITHIN_MS, everyMs: 500 }).catch(() => assert.deepEqual(empty, []));
});

test('cluster: prometheus: an alert fires for members without the patched LMDB addon', () => fires(url, 'quorateUnpatchedLmdb'));

test("cluster: prometheus: scrapes every member, evaluates the dashboard's queries, and fires alerts when members are down", async () => {
	await eventually(async () => (await valuesOf(url, 'sum(etcd_server_has_leader{job="quorate"})')).join() === '3', {
		what: 'three members to be scraped',
		withinMs: WITHIN_MS,
	});
	for (const expression of dashboardExpressions()) {
		await valuesOf(url, expression);
	}
	const [first, second] = members();
	assert.ok(!(await firing(url)).some((name) => name === 'etcdNoLeader' || name === 'etcdInsufficientMembers'), 'three of three are up');
	await first?.kill();
	await fires(url, 'etcdMembersDown');
	assert.ok(!(await firing(url)).includes('etcdInsufficientMembers'), 'two of three are enough');
	await second?.kill();
	await fires(url, 'etcdInsufficientMembers');
	await fires(url, 'etcdNoLeader');
});

async function valuesOf(url: string, expression: string): Promise<readonly string[]> {
	const { result } = await callApi<{ readonly result: readonly { readonly value: readonly [number, string] }[] }>(
		url,
		`query?query=${encodeURIComponent(expression)}`,
	);
	return result.map(({ value }) => value[1]);
}

async function firing(url: string): Promise<readonly (string | undefined)[]> {
	const { alerts } = await callApi<{ readonly alerts: readonly Alert[] }>(url, 'alerts');
	return alerts.filter(({ state }) => state === 'firing').map(({ labels }) => labels['alertname']);
}

async function fires(url: string, name: string): Promise<void> {
	await eventually(async () => (await firing(url)).includes(name), { what: `${name} to fire`, withinMs: WITHIN_MS, everyMs: 200 });
}

/** Returns the dashboard's queries, with Grafana's variables substituted. */
function dashboardExpressions(): readonly string[] {
	const board = JSON.parse(readFileSync(DASHBOARD, 'utf8')) as {
		readonly panels: readonly { readonly targets?: readonly { readonly expr: string }[] }[];
	};
	const expressions = board.panels.flatMap(({ targets = [] }) =>
		targets.map(({ expr }) => expr.replaceAll('$job', 'quorate').replaceAll('$__rate_interval', '1m')),
	);
	assert.ok(expressions.length > 20, 'the dashboard has too few queries');
	return expressions;
}
