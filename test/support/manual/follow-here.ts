/** Runs the commands of the given doc pages in the current directory, with the ports that they name and the installed `quorate`. */
import { rmSync } from 'node:fs';
import { followSteps } from './page-follow.ts';
import { stepsOf, stepsWithMember } from './page-steps.ts';

/** Pages that start their own members. */
const WITH_MEMBERS = ['docs/tutorial/getting-started.md', 'docs/tutorial/classic-guide.md'];

const directory = process.cwd();
for (const [at, page] of process.argv.slice(2).entries()) {
	console.log(`== step ${at + 1}: ${page}`);
	await followSteps(WITH_MEMBERS.includes(page) ? stepsOf(page) : stepsWithMember(page), { directory, env: {} }, (output) =>
		process.stdout.write(output),
	);
	rmSync('default.quorate', { recursive: true, force: true });
}
