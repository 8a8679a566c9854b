import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { mkdirSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { STORE_WHOLE_CHECK_BYTES_MAX } from '../../../src/base/limits.ts';
import { DataGuard } from '../../../src/daemon/data-guard.ts';
import { type Logger, SILENT } from '../../../src/protocol/interfaces/logger.ts';
import { makeTempDirectory, removeTempDirectory } from '../../support/cleanup.ts';

const directory = makeTempDirectory('data-guard');
after(() => removeTempDirectory(directory));

before(() => {
	const file = path.join(directory, 'store', '1', 'data.mdb');
	mkdirSync(path.dirname(file), { recursive: true });
	writeFileSync(path.join(directory, 'store', 'CURRENT'), '1\n');
	writeFileSync(file, '');
	truncateSync(file, STORE_WHOLE_CHECK_BYTES_MAX + 1);
});

it('cli: data guard: startup checks a large store completely only once in a crash loop', async () => {
	const whole: unknown[] = [];
	const logger: Logger = { log: (_level, _message, fields) => void whole.push(fields?.['whole']), isEnabled: () => true };
	for (let start = 0; start < 5; start++) {
		await new DataGuard({ directory, logger, damaged: () => {} }).beforeStart(false);
	}
	assert.deepEqual(whole, [false, false, false, true, false]);
});

it('cli: data guard: the first background scan starts two seconds after the member', (t) => {
	t.mock.timers.enable({ apis: ['setTimeout'] });
	const onSpawn = t.mock.fn();
	subscribe('child_process', onSpawn);
	const guard = new DataGuard({ directory, logger: SILENT, damaged: () => {} });
	guard.scanInBackground();
	const spawned = [1_999, 1].map((milliseconds) => {
		t.mock.timers.tick(milliseconds);
		return onSpawn.mock.callCount();
	});
	guard.stopScan();
	unsubscribe('child_process', onSpawn);
	assert.deepEqual(spawned, [0, 1]);
});
