import assert from 'node:assert/strict';
import { mkdirSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { after, it } from 'node:test';
import { STORE_WHOLE_CHECK_BYTES_MAX } from '../../../src/base/limits.ts';
import { DataGuard } from '../../../src/cli/data-guard.ts';
import type { Logger } from '../../../src/protocol/interfaces/logger.ts';
import { makeTempDirectory, removeTempDirectory } from '../../support/cleanup.ts';

const directory = makeTempDirectory('data-guard');
after(() => removeTempDirectory(directory));

it('cli: data guard: startup checks a large store completely only once in a crash loop', async () => {
	const file = path.join(directory, 'store', '1', 'data.mdb');
	mkdirSync(path.dirname(file), { recursive: true });
	writeFileSync(path.join(directory, 'store', 'CURRENT'), '1\n');
	writeFileSync(file, '');
	truncateSync(file, STORE_WHOLE_CHECK_BYTES_MAX + 1);
	const whole: unknown[] = [];
	const logger: Logger = { log: (_level, _message, fields) => void whole.push(fields?.['whole']), isEnabled: () => true };
	for (let start = 0; start < 5; start++) {
		await new DataGuard({ directory, logger, damaged: () => {} }).beforeStart(false);
	}
	assert.deepEqual(whole, [false, false, false, true, false]);
});
