/** Builds the npm package and the Helm chart archive, which are the same for all architectures. */
import { cpSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import type { PortableOptions } from './program.ts';
import { compress, makeTar, run } from './tools.ts';

/** Builds quorate-VERSION.tgz. The checkout is already built, so the install scripts are not needed. */
export function buildNpmPackage({ checkout, output }: PortableOptions): void {
	run('npm', ['pack', '--ignore-scripts', '--pack-destination', output], { cwd: checkout });
}

/**
 * Builds quorate-chart-VERSION.tgz. `helm package` is not used, because it records the current time, and its file name would be that of the npm
 * package.
 */
export function buildChart({ release, checkout, work, output }: PortableOptions): void {
	cpSync(join(checkout, 'config/helm/quorate'), join(work, 'quorate'), { recursive: true });
	cpSync(join(checkout, 'LICENSE'), join(work, 'quorate/LICENSE'));
	const file = join(work, 'chart.tar');
	makeTar({ directory: work, entry: 'quorate', file, seconds: release.seconds });
	renameSync(compress(file), join(output, `quorate-chart-${release.version}.tgz`));
}
