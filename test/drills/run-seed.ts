/** Runs the drill of one seed in private namespaces, and prints what it does. The arguments are the seed and a folder for the logs of a failure. */
import { inspect } from 'node:util';
import { isolate } from '../helm/network.ts';

isolate();

const { Drill } = await import('./drill.ts');
const { drawPlan } = await import('./plan.ts');
const { Report } = await import('./report.ts');
const { prepareSandbox } = await import('./site/sandbox.ts');

const seed = Number(process.argv[2]);
const logs = process.argv[3] ?? `test/results/drills/${seed}`;
const { shape, steps } = drawPlan(seed);
const report = new Report();
report.comment(`seed ${seed}: ${JSON.stringify(shape)}`);
await prepareSandbox();
const drill = new Drill(seed, shape, report);
try {
	await Promise.race([drill.run(steps), report.failed]);
	console.log(`met: ${[...drill.faults.met].join(' ')}`);
} catch (error) {
	report.saveLogs(logs);
	console.log(`FAILED: ${inspect(error)}\nThe members' logs are in ${logs}`);
	process.exitCode = 1;
}
// The kernel ends all other processes of the namespace.
process.stdout.write('', () => process.exit());
