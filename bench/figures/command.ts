/** `npm run bench -- figures`: writes the recorded figures into the pages, and can measure them again first. */
import { benchLoad } from '../cases/load.ts';
import { benchConditions } from '../conditions/command.ts';
import { DATA_ROOT, parseOptions, toggle } from '../harness/options.ts';
import { writeFigures } from './page.ts';
import { PUBLISHED_CASES } from './rows.ts';

const OPTIONS = {
	measure: toggle('measure every figure again first; needs root and an idle machine'),
	dataRoot: DATA_ROOT,
};

export async function benchFigures(args: readonly string[]): Promise<void> {
	const { measure, dataRoot } = parseOptions('figures [options]', OPTIONS, args);
	if (measure) {
		console.error('Measuring the figures takes about an hour.');
		await benchConditions(['--cases', [...PUBLISHED_CASES, 'cores'].join(','), '--data-root', dataRoot]);
		await benchLoad(['jobs', '--no-build', '--data-root', dataRoot]);
	}
	if (process.exitCode !== undefined) {
		throw new Error('the pages are unchanged, because a run failed: repeat "conditions --cases NAME" or "load jobs", and then run "figures"');
	}
	writeFigures();
}
