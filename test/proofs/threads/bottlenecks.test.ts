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
import { quorateDoctor } from '../../support/members/doctor.ts';
import { type Member, quorateCommand, startMember } from '../../support/members/member.ts';
import { buildDashboard, ONE_TAB, openBrowser, reopenDashboard } from '../../support/monitoring/dashboard-page.ts';
import { limitEachThread } from '../../support/processes/cpu-limits.ts';
import { fanOut, keyRequests, type OpenWorkload } from './workloads.ts';

const THREAD_CORES = 0.1;
const GAIN_MIN = 1.5;
const WARM_UP_SECONDS = 4;
const MEASURED_SECONDS = 10;

interface Case {
	readonly settings: readonly string[];
	readonly workload: OpenWorkload;
	readonly what: RegExp;
	/** Null if no setting may be advised. */
	readonly advises: RegExp | null;
	/** Whether more threads can add a half depends on the machine's speed, so the advice may also be that they cannot. */
	readonly orNoSetting?: RegExp;
}

const [GETS, PUTS] = [keyRequests('get'), keyRequests('put')];
const API = { settings: ['placement: own', 'api-workers: 1'], what: /^The API worker api\/0 of m1 is saturated$/, advises: /^api-workers/ };
const SINGLE = { settings: ['placement: single'], what: /^The only actor thread of m1 is saturated/, advises: /^placement: own/ };

const CASES: Readonly<Record<string, Case>> = {
	'an API worker with gets': { ...API, workload: GETS },
	'an API worker with puts': { ...API, workload: PUTS, orNoSetting: /more threads would add at most \d+ % before store is saturated/ },
	'an API worker with one connection': { ...API, workload: keyRequests('get', 1), advises: null },
	'a watch worker': {
		settings: ['placement: own', 'api-workers: 4'],
		workload: fanOut,
		what: /^The watch worker watch\/0 of m1 is saturated$/,
		advises: /watch-workers/,
	},
	'the store': { settings: ['placement: own', 'api-workers: 4'], workload: PUTS, what: /^The store actor of m1 is saturated$/, advises: null },
	'single with gets': { ...SINGLE, workload: GETS },
	'single with puts': { ...SINGLE, workload: PUTS },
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
async function measure<T>(open: OpenWorkload, settings: readonly string[], diagnose?: (member: Member) => Promise<T>) {
	const member = await startFromFile(settings);
	const workload = await open(member);
	let removeLimit = (): void => {};
	try {
		// Compiling the code at a tenth of a core would take most of the measurement.
		await workload.run(WARM_UP_SECONDS);
		removeLimit = limitEachThread(member.pid, THREAD_CORES);
		const perSecond = await workload.run(MEASURED_SECONDS);
		const running = diagnose && workload.run(600);
		const diagnosis = await diagnose?.(member).finally(() => {
			workload.stop();
			return running;
		});
		return { perSecond, diagnosis };
	} finally {
		workload.close();
		removeLimit();
		await member.stop();
	}
}

for (const [title, each] of Object.entries(CASES)) {
	test(`threads: bottleneck: ${title} is named, and the advice works`, async () => {
		const before = await measure(each.workload, each.settings, async ({ clientUrl }) => {
			const [finding] = (await quorateDoctor(['--endpoints', clientUrl])).findings;
			console.log(`figure: ${title}: ${finding?.what}: ${finding?.remedy}`);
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
		if (each.advises === null || each.orNoSetting?.test(remedy)) {
			assert.doesNotMatch(remedy, /workers:|placement:/);
			return;
		}
		assert.match(advised.join('\n'), each.advises, remedy);
		const after = await measure(each.workload, [...each.settings, ...advised]);
		const gain = after.perSecond / before.perSecond;
		console.log(
			`figure: ${advised.join(', ')}: ${Math.round(before.perSecond)} to ${Math.round(after.perSecond)} per second, ${gain.toFixed(2)} times`,
		);
		assert.ok(gain >= GAIN_MIN, `the throughput is ${gain.toFixed(2)} times as high`);
	});
}
