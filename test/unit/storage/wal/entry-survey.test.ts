import assert from 'node:assert/strict';
import { it } from 'node:test';
import { crc32 } from 'node:zlib';
import type { Index, Term } from '../../../../src/base/brand.ts';
import { EngineLogStore } from '../../../../src/storage/wal/engine-log-store.ts';
import { EntrySurvey } from '../../../../src/storage/wal/entry-survey.ts';
import { indexOfKey, LOG_TREE, LOG_TREE_NAMES, verifyEntry } from '../../../../src/storage/wal/layout.ts';
import { batch } from '../../../support/storage/log-fixtures.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';

function surveyOf(engine: MemoryEngine): EntrySurvey {
	const survey = new EntrySurvey();
	engine.read((view) =>
		view.scan(LOG_TREE.entries, new Uint8Array(8), null, (key, record) => {
			const index = indexOfKey(key);
			survey.add(index, verifyEntry(index, record, crc32));
			return true;
		}),
	);
	return survey;
}

it('log: survey: a log has the same contents with and without a survey', () => {
	const engine = new MemoryEngine(LOG_TREE_NAMES);
	const log = new EngineLogStore(engine, crc32);
	log.append([batch({ first: 1, terms: [1, 1, 2, 2, 2, 5, 5], term: 5, commit: 6 })]);
	for (const upTo of [0, 2, 3, 5, 6]) {
		log.compact(upTo as Index);
		const opened = new EngineLogStore(engine.fork(), crc32, surveyOf(engine));
		assert.deepEqual(opened.contents(), new EngineLogStore(engine.fork(), crc32).contents(), `compacted up to ${upTo}`);
	}
});

it('log: survey: a gap in the survey is rejected', () => {
	const engine = new MemoryEngine(LOG_TREE_NAMES);
	new EngineLogStore(engine, crc32).append([batch({ first: 1, terms: [1, 1, 1, 1], commit: 4 })]);
	const survey = new EntrySurvey();
	for (const index of [1, 2, 4]) {
		survey.add(index as Index, 1 as Term);
	}
	assert.throws(() => new EngineLogStore(engine, crc32, survey), /entry 3/);
});
