import assert from 'node:assert/strict';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeTempDirectory } from '../../../support/cleanup.ts';
import { quorateCtl } from '../../../support/clients/quorate-ctl.ts';
import { FrontEndHarness } from '../../server/grpc/front-end-harness.ts';

test('ctl: snapshot save: a directory with the name of the partial file is kept', async (t) => {
	const harness = await FrontEndHarness.open();
	t.after(() => harness.close());
	const path = join(makeTempDirectory('save'), 'snapshot.db');
	mkdirSync(`${path}.part/kept`, { recursive: true });
	assert.match((await quorateCtl(harness.url, ['snapshot', 'save', path])).stderr, /EISDIR/);
	assert.ok(existsSync(`${path}.part/kept`));
});
