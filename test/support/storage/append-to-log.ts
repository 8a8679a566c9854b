/** A process that appends forever to an LMDB log in the directory given as its argument, and prints the last durable index after each append. */
import { writeSync } from 'node:fs';
import type { Index } from '../../../src/base/brand.ts';
import { batch, openLmdbLog } from './log-fixtures.ts';

const log = openLmdbLog(process.argv[2] ?? '');
for (let last = log.contents().last; ;) {
	log.append([batch({ first: last + 1, terms: [1, 1, 1], commit: last })]);
	last = log.contents().last;
	if (last % 30 === 0) {
		log.compact((last - 20) as Index);
	}
	writeSync(1, `${last}\n`);
}
