import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { QUORATE_VERSION } from '../../../src/base/version.ts';
import { filesWithVersion, isLater } from '../../../src/packaging/versions.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const ASCENDING = ['0.9.0', '0.10.0-alpha.2', '0.10.0-beta.1', '0.10.0-rc.9', '0.10.0-rc.10', '0.10.0', '0.10.1', '1.0.0'];

test('release: versions: are ordered as semantic versions', () => {
	for (const [i, version] of ASCENDING.entries()) {
		assert.deepEqual(
			ASCENDING.filter((than) => isLater(version, { than })),
			ASCENDING.slice(0, i),
		);
	}
});

test('release: versions: other forms are refused', () => {
	for (const version of ['', '1.0', 'v1.0.0', '01.0.0', '1.0.0-rc1', '1.0.0-rc.01', '1.0.0-next.1', '1.0.0+build', '1.0.0\n']) {
		assert.throws(() => isLater(version, { than: '0.1.0' }), /must be MAJOR\.MINOR\.PATCH/, version);
	}
});

test('release: versions: every file that a release updates has the current version', () => {
	assert.deepEqual([...filesWithVersion(ROOT, QUORATE_VERSION).keys()], []);
});

test('release: versions: a release finds the version in the code, the manifests and the installation page', () => {
	const found = filesWithVersion(ROOT, '999.0.0');
	const expected = [
		'package.json',
		'package-lock.json',
		'src/base/version.ts',
		'config/compose.yml',
		'config/kubernetes/quorate.yml',
		'docs/how-to/install.md',
	];
	assert.deepEqual(
		expected.filter((path) => !found.has(path)),
		[],
	);
});
