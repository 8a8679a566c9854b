/** Checks whether dist/ is up to date, and builds it. */
import { spawnSync } from 'node:child_process';
import { globSync, statSync } from 'node:fs';

/** The last file that `npm run build` writes. */
const LAST_BUILT = 'dist/src/clients/testing/types/clients/testing/cluster.d.ts';

/** True if the build is newer than all its sources. Directories are checked too, to detect deleted files. */
export function isBuilt(): boolean {
	const changedAt = (path: string): number => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
	const sources = globSync(['src/**', 'workers/**', 'config/**', 'package.json', 'package-lock.json', 'tsconfig*.json']);
	return Math.max(...sources.map(changedAt)) < changedAt(LAST_BUILT);
}

/** Builds dist/, unless `npm install` already has. Returns false if the build fails. */
export function build(): boolean {
	if (isBuilt()) {
		console.log('ok     check: build (up to date)');
		return true;
	}
	const { status, stdout, stderr } = spawnSync('npm', ['run', 'build'], { encoding: 'utf8' });
	console.log(status === 0 ? 'ok     check: build' : `FAILED check: build\n${stdout}${stderr}`);
	return status === 0;
}
