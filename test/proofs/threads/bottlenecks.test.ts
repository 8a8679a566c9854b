/**
 * With each actor thread limited to a tenth of a core, `doctor`, `top` and the dashboard must name the saturated actor. The lines that they advise go
 * into the configuration file as printed, and must raise the throughput by a half.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { type Command, Driver } from '../../support/loads/driver.ts';
import { quorateDoctor } from '../../support/members/doctor.ts';
import { type Member, quorateCommand, startMember } from '../../support/members/member.ts';
import { buildDashboard, ONE_TAB, openBrowser, reopenDashboard } from '../../support/monitoring/dashboard-page.ts';
import { limitEachThread } from '../../support/processes/cpu-limits.ts';

const THREAD_CORES = 0.1;
const GAIN_MIN = 1.5;
const WARM_UP_SECONDS = 4;
const MEASURED_SECONDS = 10;
const KEYS = { prefix: '/keys/', keys: 1_000, valueBytes: 256 };
const MANY_CLIENTS = { connections: 24, clients: 960 };
const WATCHED = { prefix: '/watched/', keys: 10, valueBytes: 64 };

interface Case {
	readonly settings: readonly string[];
	readonly connections: number;
	readonly prepare: (endpoints: readonly string[]) => Command;
	readonly load: Command;
	readonly what: RegExp;
	/** Null if no setting may be advised. */
	readonly advises: RegExp | null;
}

const fill = (): Command => ({ mode: 'fill', ...KEYS });
const GETS = { connections: MANY_CLIENTS.connections, prepare: fill, load: { mode: 'get', ...KEYS, clients: MANY_CLIENTS.clients } } as const;
const PUTS = { ...GETS, load: { ...GETS.load, mode: 'put' } } as const;
const ONE_WORKER = ['placement: own', 'api-workers: 1'];

const CASES: Readonly<Record<string, Case>> = {
	'an API worker with gets': { ...GETS, settings: ONE_WORKER, what: /^The API worker api\/0 of m1 is saturated$/, advises: /^api-workers/ },
	'an API worker with puts': { ...PUTS, settings: ONE_WORKER, what: /^The API worker api\/0 of m1 is saturated$/, advises: /^api-workers/ },
	'an API worker with one connection': { ...GETS, connections: 1, settings: ONE_WORKER, what: /api\/0 of m1 is saturated$/, advises: null },
	'a watch worker': {
		settings: ['placement: own', 'api-workers: 4'],
		connections: 4,
		prepare: (endpoints) => ({ mode: 'fleet', ...WATCHED, endpoints, connections: 48, watchers: 4_800, perStream: 100 }),
		load: { mode: 'fleet-puts', ...WATCHED, clients: 1, awaitsEvents: true },
		what: /^The watch worker watch\/0 of m1 is saturated$/,
		advises: /watch-workers/,
	},
	'the store': { ...PUTS, settings: ['placement: own', 'api-workers: 4'], what: /^The store actor of m1 is saturated$/, advises: null },
	'single with gets': { ...GETS, settings: ['placement: single'], what: /^The only actor thread of m1 is saturated/, advises: /^placement: own/ },
	'single with puts': { ...PUTS, settings: ['placement: single'], what: /^The only actor thread of m1 is saturated/, advises: /^placement: own/ },
};

buildDashboard();

/** Starts a member whose whole configuration is in a file. Of the lines with the same key, the last one stays. */
function startFromFile(lines: readonly string[]): Promise<Member> {
	const file = join(makeTempDirectory('bottleneck'), 'quorate.yml');
	const wrap = (_: string, args: readonly string[]) => {
		const flags = args.flatMap((arg) => (/^--[\w-]+=/.test(arg) && !/^--(placement|api-)/.test(arg) ? [arg.slice(2).replace('=', ': ')] : []));
		writeFileSync(file, [...new Map([...flags, ...lines].map((line) => [line.split(':')[0], line])).values()].join('\n'));
		return quorateCommand([`--config-file=${file}`]);
	};
	return startMember({ wrap });
}

/** Measures the requests per second. Then runs `diagnose` while the load goes on. */
async function measure<T>({ connections, prepare, load }: Case, settings: readonly string[], diagnose?: (member: Member) => Promise<T>) {
	const [member, driver] = [await startFromFile(settings), new Driver(1, null)];
	let removeLimit = (): void => {};
	try {
		await driver.run({ mode: 'connect', endpoints: [member.clientUrl], connections });
		await driver.run(prepare([member.clientUrl]));
		// Compiling the code at a tenth of a core would take most of the measurement.
		await driver.run({ ...load, seconds: WARM_UP_SECONDS });
		removeLimit = limitEachThread(member.pid, THREAD_CORES);
		const { requests, seconds } = await driver.run({ ...load, warmup: 1, seconds: MEASURED_SECONDS });
		const running = diagnose && driver.run({ ...load, seconds: 600 });
		const diagnosis = await diagnose?.(member).finally(() => driver.stopLoad());
		await running;
		return { perSecond: requests / seconds, diagnosis };
	} finally {
		driver.close();
		removeLimit();
		await member.stop();
	}
}

for (const [title, each] of Object.entries(CASES)) {
	test(`threads: bottleneck: ${title} is named, and the advice works`, async (t) => {
		const before = await measure(each, each.settings, async ({ clientUrl }) => {
			const [finding] = (await quorateDoctor(['--endpoints', clientUrl])).findings;
			t.diagnostic(JSON.stringify(finding));
			assert.match(finding?.what ?? 'no finding', each.what);
			const { stdout } = await quorateCtl(clientUrl, ['top']);
			assert.ok(stdout.includes(finding.what), stdout);
			const browser = await openBrowser(ONE_TAB);
			try {
				const { page } = await reopenDashboard(browser, clientUrl, 'actors');
				await page.getByText(finding.what).first().waitFor({ timeout: 60_000 });
			} finally {
				await browser.close();
			}
			return finding;
		});
		const { remedy } = before.diagnosis;
		const advised = remedy.startsWith('set ') ? [...remedy.matchAll(/"([^"]+)"/g)].map(([, line]) => line) : [];
		if (each.advises === null) {
			assert.doesNotMatch(remedy, /workers:|placement:/);
			return;
		}
		assert.match(advised.join('\n'), each.advises, remedy);
		const after = await measure(each, [...each.settings, ...advised]);
		const gain = after.perSecond / before.perSecond;
		t.diagnostic(`${advised.join(', ')}: ${Math.round(before.perSecond)} to ${Math.round(after.perSecond)} per second, ${gain.toFixed(2)} times`);
		assert.ok(gain >= GAIN_MIN, `the throughput is ${gain.toFixed(2)} times as high`);
	});
}
