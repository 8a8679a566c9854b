import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { packagedManifest } from '../../../src/packaging/tarballs.ts';

const readJson = (name: string) => JSON.parse(readFileSync(new URL(`../../../${name}`, import.meta.url), 'utf8'));

test('packaging: npm: no required dependency declares a Node newer than 20.0, which Yarn would enforce', () => {
	const { packages } = readJson('package-lock.json');
	const tooNew = Object.keys(packagedManifest(readJson('package.json')).dependencies).filter((name) => {
		const [, major = 0, minor = 0] = />= ?(\d+)(?:\.(\d+))?/.exec(packages[`node_modules/${name}`].engines?.node ?? '')?.map(Number) ?? [];
		return major > 20 || (major === 20 && minor > 0);
	});
	assert.deepEqual(tooNew, []);
});
