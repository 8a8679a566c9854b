/** Measures the pause of writes at the cutover for each size in MEGABYTES, with the stock Go client, TLS and auth. The results are printed as figures. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { delay } from '../support/eventually.ts';
import { ETCD_VERSIONS } from '../support/from-etcd/etcd-from-go.ts';
import { openClient } from '../support/from-etcd/migration-driver.ts';
import { type MigrationPair, withPair } from '../support/from-etcd/migration-pair.ts';
import { buildDriver } from '../support/loads/driver.ts';

const MEGABYTES = (process.env['MEGABYTES'] ?? '10,1000').split(',').map(Number);
const VALUE_BYTES = 5_000;
const QUOTA = { 'quota-backend-bytes': String(8 * 2 ** 30) };

/** Returns when a member logged that it entered a phase, in milliseconds. */
function timeOfPhase(member, phase: string): number {
	const line = member
		.tail(10_000)
		.split('\n')
		.findLast((each) => each.includes('migration: phase changed') && each.includes(`"phase":"${phase}"`));
	return Date.parse(JSON.parse(line.slice(line.indexOf('{'))).ts);
}

async function measurePause(pair: MigrationPair, megabytes: number): Promise<string> {
	const filler = await openClient(pair, pair.etcd);
	await filler.run({ mode: 'fill', prefix: '/data/', keys: (megabytes * 1e6) / VALUE_BYTES, valueBytes: VALUE_BYTES, clients: 64 });
	filler.close();
	const began = performance.now();
	await pair.start();
	const loadSeconds = (performance.now() - began) / 1_000;
	// The first comparison may have to read each member's file from the disk.
	await pair.awaitStatus('no blockers', ({ blockers }) => blockers.length === 0, 600_000);
	const writer = await openClient(pair, pair.quorate);
	const { promise: isWriting, resolve } = Promise.withResolvers();
	const writes = writer.run({ mode: 'put', prefix: '/live/', keys: 1_000, valueBytes: 256, rate: 100, warmup: 1, seconds: 600 }, resolve);
	await isWriting;
	await pair.must('cutover');
	await delay(500);
	writer.stopLoad();
	const { write, errors } = await writes;
	writer.close();
	assert.deepEqual(errors ?? {}, {});
	const held = Math.max(...pair.quorate.map((member) => timeOfPhase(member, 'switched') - timeOfPhase(member, 'fencing')));
	return `loaded in ${loadSeconds.toFixed(1)} s; writes held for ${held} ms; slowest of ${write.count} writes during the command ${Math.round(write.max)} ms`;
}

buildDriver();

for (const version of ETCD_VERSIONS) {
	for (const megabytes of MEGABYTES) {
		test(`migration: speed: no write fails during the cutover from etcd ${version} with ${megabytes} MB`, () =>
			withPair({ version, etcdFlags: QUOTA, flags: QUOTA }, async (pair) => {
				console.log(`figure: etcd ${version}, ${megabytes} MB: ${await measurePause(pair, megabytes)}`);
			}));
	}
}
