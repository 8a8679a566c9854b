/** The checks of the soak test must detect planted errors. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkHistory, digestOf, LEASED_PREFIX } from '../../proofs/soak/history.ts';
import { assertLevelsOff } from '../../proofs/soak/leveling.ts';

const series = (valueAt) => Array.from({ length: 720 }, (_, i) => valueAt(i));
const sawtooth = (i) => 1_000 + 3 * (i % 60);

test('soak: leveling: a growing series fails, even if compactions vary it by more than it grows', () => {
	for (const samples of [series((i) => 1_000 + i), series((i) => sawtooth(i) + i / 8)]) {
		assert.throws(() => assertLevelsOff(samples, { fraction: 0.02 }), /the median grew/);
	}
});

test('soak: leveling: a leak of one descriptor for each of 20 faults fails', () => {
	const samples = series((i) => 100 + Math.floor(i / 36));
	assert.throws(() => assertLevelsOff(samples, { amount: 4 }), /the median grew/);
});

test('soak: leveling: a warm-up, regular compactions and a short peak pass', () => {
	for (const valueAt of [(i) => 1 + Math.min(i, 240), sawtooth, (i) => (i > 700 ? 5_000 : 1_000)]) {
		assertLevelsOff(series(valueAt), { fraction: 0.02 });
	}
});

test('soak: leveling: a measurement that did not work fails', () => {
	assert.throws(() => assertLevelsOff([1, 1, 1], { amount: 4 }), /at least 12 samples/);
	assert.throws(() => assertLevelsOff(Array(720).fill(0), { amount: 4 }), /not a positive number/);
});

function correctHistory() {
	const event = `${LEASED_PREFIX}a`;
	const changes = [
		{ key: '/pods/a', revision: 3, checksum: 11 },
		{ key: '/pods/b', revision: 4, checksum: 12 },
		{ key: event, revision: 5, checksum: null },
		{ key: '/pods/a', revision: 6, checksum: null },
	];
	return {
		initial: ['/pods/a', event].map((key) => ({ key, revision: 2, checksum: 10 })),
		changes,
		acknowledged: [
			{ key: '/pods/a', expected: 2, checksum: 11, floor: 2, revision: 3 },
			{ key: '/pods/a', expected: 3, checksum: null, floor: 4, revision: 6 },
		],
		unknown: ['/pods/b', '/pods/c'].map((key) => ({ key, expected: 0, checksum: 12 })),
		reads: [
			{ key: '/pods/a', floor: 3, revision: 3, digest: digestOf(changes[0]) },
			{ key: '/pods/', floor: 3, revision: 4, digest: digestOf(changes[0]) + digestOf(changes[1]) },
		],
	};
}

test('soak: history: a correct history passes', () => checkHistory(correctHistory()));

const PLANTED = [
	['a lost write', ({ changes }) => changes.pop(), /is lost/],
	['a skipped event', ({ changes }) => changes.splice(2, 1), /revision 6 after 4/],
	['a repeated event', ({ changes }) => changes.splice(2, 0, changes[2]), /no client requested/],
	['a write that is applied twice', ({ changes }) => changes.push({ ...changes[1], revision: 7 }), /no client requested/],
	['a changed value', ({ changes }) => Object.assign(changes[0], { checksum: 99 }), /not the acknowledged write/],
	['an ignored comparison', ({ acknowledged }) => Object.assign(acknowledged[1], { expected: 2 }), /not the acknowledged write/],
	['a write in the past', ({ acknowledged }) => Object.assign(acknowledged[0], { floor: 3 }), /existed before/],
	['a stale read', ({ reads }) => Object.assign(reads[0], { floor: 4 }), /stale read/],
	['a list that lacks a key', ({ reads }) => Object.assign(reads[1], { digest: reads[0].digest }), /differs from the state/],
];

for (const [name, plant, message] of PLANTED) {
	test(`soak: history: ${name} is detected`, () => {
		const history = correctHistory();
		plant(history);
		assert.throws(() => checkHistory(history), message);
	});
}
