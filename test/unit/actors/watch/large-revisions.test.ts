/** Revisions that are streamed from the store. In most tests, revision 2 puts the keys, and revision 3 deletes them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RevisionPins } from '../../../../src/actors/api/revision-pins.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { MESSAGE_PAGE_BYTES } from '../../../../src/protocol/interfaces/streamed-message.ts';
import { NO_PIN } from '../../../../src/protocol/messages.ts';
import { getHistory } from '../../../../src/state/mvcc/history.ts';
import { fullTest } from '../../../support/full-form.ts';
import { Subject } from '../../state/mvcc/subject.ts';
import { type DecodedResponse, put, remove, txn, WatchHarness } from './watch-harness.ts';

const KEYS = Array.from({ length: 100 }, (_, i) => `k${String(i).padStart(2, '0')}`);
const VALUES = KEYS.map((key, i) => key.repeat(i + 1));
const PUT_ALL = txn(...KEYS.map((key, i) => put(key, VALUES[i])));
const DELETE_ALL = remove('k', 'l');
const ALL = { rangeEnd: 'l', prevKv: true };
const LIMITS = { recordsMax: 10, bytesMax: 1_000 };

/** Creates a watcher of all keys on stream 1. */
function start(request: object = {}, pins: number[] = []): WatchHarness {
	const options = { revisionLimits: LIMITS, pageLimits: LIMITS, fragmentBytes: 8_000 };
	const harness = new WatchHarness(options, (subject) => subject.raw(PUT_ALL), { pins: new RevisionPins((oldest) => pins.push(oldest), 100) });
	harness.create(1, 'k', { ...ALL, ...request });
	harness.events(1);
	return harness;
}

/** Deletes the keys, and stops reading stream 1 in the middle of the response. */
function stall(harness: WatchHarness): WatchHarness {
	harness.commit(DELETE_ALL);
	for (let left = 1_000; harness.pages.length === 0; left--) {
		assert.ok(left > 0, 'the revision was not streamed');
		harness.iterate();
	}
	harness.stalled.add(1);
	harness.settle();
	return harness;
}

function finish(harness: WatchHarness, stream = 1): readonly DecodedResponse[] {
	harness.stalled.clear();
	harness.settle();
	return harness.received(stream);
}

function previousValues(responses: readonly DecodedResponse[]): readonly (string | null)[] {
	return responses.flatMap(({ events }) => events.map(({ previous }) => previous));
}

function describe({ created, canceled, fragment, events, revision }: DecodedResponse): string {
	if (events.length > 0) {
		return `${fragment ? 'fragment' : 'events'} ${events[0].mod}`;
	}
	if (created || canceled) {
		return created ? 'created' : 'canceled';
	}
	return `progress ${revision}`;
}

/** Runs `check` after each number of iterations that the delivery of the deletion can take. */
function atEveryStep(check: (harness: WatchHarness) => void): void {
	for (let steps = 1, isDone = false; !isDone; steps++) {
		const harness = start();
		harness.commit(DELETE_ALL);
		for (let i = 0; i < steps; i++) {
			harness.iterate();
		}
		isDone = harness.pending === 0;
		check(harness);
	}
}

test('watch: large revisions: with the default limits, 10 MB are encoded only as the client reads them', () => {
	const value = 'v'.repeat(100_000);
	const harness = new WatchHarness({}, (subject) => subject.raw(txn(...KEYS.map((key) => put(key, value)))));
	harness.create(1, 'k', ALL);
	const sent = stall(harness).pages.reduce((sum, { events }) => sum + events.length, 0);
	assert.ok(sent < 3 * MESSAGE_PAGE_BYTES, `${sent} bytes were sent`);
	assert.equal(finish(harness)[1].events.filter(({ previous }) => previous === value).length, KEYS.length);
});

test('watch: large revisions: a revision that is not yet committed to LMDB is streamed', () => {
	const ahead = new Subject();
	ahead.raw(PUT_ALL);
	ahead.raw(DELETE_ALL);
	const records = [ahead.engine.read((view) => KEYS.map((_, sub) => getHistory(view, 3, sub)))];
	const harness = start();
	harness.send({ kind: 'changed', generation: 1, revision: 3, compactRevision: -1, records });
	assert.deepEqual(previousValues(finish(harness)), VALUES);
});

fullTest('watch: large revisions: a revision above 2 GiB cancels only the watcher that cannot receive it', () => {
	const large = put('k', 'v'.repeat(2 ** 20));
	const puts = Array.from({ length: 2_049 }, (_, i) => ({ ...large, key: Buffer.from(`k${i}`) }));
	const harness = new WatchHarness({}, (subject) => subject.raw(txn(...puts)));
	harness.create(1, 'k', ALL);
	harness.create(1, 'k42');
	harness.events(1);
	harness.commit(DELETE_ALL);
	const responses = finish(harness);
	assert.deepEqual(responses.map(describe).sort(), ['canceled', 'events 3']);
	assert.match(responses.find(({ canceled }) => canceled).reason, /^etcdserver: the events of one revision do not fit in a response/);
});

test('watch: large revisions: a stalled reader does not delay another stream', () => {
	const harness = start();
	harness.create(2, 'k', ALL);
	stall(harness).commit(put('k'));
	assert.equal(harness.events(2).length, KEYS.length + 1);
});

test('watch: large revisions: watchers of the same events share their pages', () => {
	const harness = start();
	harness.create(2, 'k', ALL);
	finish(stall(harness));
	assert.equal(new Set(harness.pages.map(({ events }) => events)).size, harness.pages.length / 2);
});

test('watch: large revisions: a watcher of one key receives an ordinary response', () => {
	const harness = start();
	harness.create(2, 'k42');
	harness.stalled.add(2);
	assert.deepEqual(stall(harness).events(2), ['delete k42@3']);
});

test('watch: large revisions: a watcher that filters out the whole revision receives the next one', () => {
	const harness = start({ noDelete: true });
	harness.commit(DELETE_ALL, put('k'));
	assert.deepEqual(finish(harness).map(describe), ['events 4']);
});

test('watch: large revisions: no other response falls between the fragments', () => {
	const harness = stall(start({ fragment: true }));
	harness.create(1, 'other');
	harness.cancel(1, 0n);
	assert.deepEqual(finish(harness).map(describe), ['fragment 3', 'fragment 3', 'events 3', 'created', 'canceled']);
});

test('watch: large revisions: a progress notification never overtakes the revision', () => {
	atEveryStep((harness) => {
		harness.requestProgress(1);
		assert.deepEqual(finish(harness).map(describe), ['events 3', 'progress 3']);
	});
});

test('watch: large revisions: no event follows a cancellation', () => {
	atEveryStep((harness) => {
		harness.cancel(1, 0n);
		assert.match(finish(harness).map(describe).join(), /^(events 3,)?canceled$/);
	});
});

test('watch: large revisions: a watcher that starts during the delivery receives each event once', () => {
	atEveryStep((harness) => {
		harness.create(2, 'k', { ...ALL, startRevision: 3 });
		assert.deepEqual(previousValues(finish(harness, 2)), VALUES);
	});
});

test('watch: large revisions: a watcher that starts after the revision receives none of its events', () => {
	atEveryStep((harness) => {
		harness.create(2, 'k', ALL);
		assert.deepEqual(harness.events(2), []);
	});
});

test('watch: large revisions: a watcher that catches up before the live watchers are served receives each event once', () => {
	const harness = start();
	for (const key of KEYS) {
		harness.create(3, key);
	}
	harness.commit(DELETE_ALL);
	harness.iterate();
	harness.create(2, 'k', { ...ALL, startRevision: 3 });
	assert.deepEqual(previousValues(finish(harness, 2)), VALUES);
});

test('watch: large revisions: a response continues in a new generation of the store', () => {
	atEveryStep((harness) => {
		harness.replaceStore(() => {});
		harness.changed();
		assert.deepEqual(previousValues(finish(harness)), VALUES);
	});
});

for (const [revision, expected] of [
	[3, ['100 events', 'interrupted']],
	[4, ['100 events', 'compacted', 'interrupted']],
] as const) {
	test(`watch: large revisions: a compaction at revision ${revision} that ignores the pin loses no event silently`, () => {
		const outcomes = new Set<string>();
		atEveryStep((harness) => {
			harness.commit(put('other'));
			harness.compact(revision);
			harness.sweepAll();
			const [first] = finish(harness);
			if (harness.failed.get(1) === CODES.read_interrupted.code) {
				outcomes.add('interrupted');
			} else {
				outcomes.add(first.compactRevision === revision ? 'compacted' : `${first.events.length} events`);
			}
		});
		assert.deepEqual([...outcomes].sort(), expected);
	});
}

const ENDS = {
	'the last page': finish,
	'the stream closes': (harness: WatchHarness) => harness.close(1),
	'the pin of a stalled reader expires': (harness: WatchHarness) => harness.tick(2_000),
};

for (const [name, end] of Object.entries(ENDS)) {
	test(`watch: large revisions: the previous values are pinned until ${name}`, () => {
		const pins: number[] = [];
		const harness = stall(start({}, pins));
		assert.deepEqual(pins, [2]);
		end(harness);
		assert.equal(pins.at(-1), NO_PIN);
	});
}
