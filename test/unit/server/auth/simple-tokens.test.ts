/** The lifetime of a simple token on two API workers of one member. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { CODES } from '../../../../src/base/error-codes.ts';
import { STORE_TREE_NAMES } from '../../../../src/base/store-trees.ts';
import { type SimpleTokenPorts, SimpleTokens } from '../../../../src/server/auth/simple-tokens.ts';
import { AuthTableCache } from '../../../../src/state/auth/auth-table.ts';
import { putToken } from '../../../../src/state/auth/token-tree.ts';
import { openWorkerPair } from '../../../support/fakes/worker-pair.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';

const TTL_SECONDS = 16;
const LETTERS = 'abcdefghijklmnop';
const NEWER = 'ponmlkjihgfedcba';
const INDEX = 5;

function open() {
	const engine = new MemoryEngine(STORE_TREE_NAMES);
	const tables = new AuthTableCache();
	const reads: ((code: number) => void)[] = [];
	const apiWorker = { applied: 0, awaitLinearizable: (done) => void reads.push(done) };
	const timers: (() => void)[] = [];
	let seconds = 0;
	const ports: Omit<SimpleTokenPorts, 'workers'> = {
		worker: apiWorker as SimpleTokenPorts['worker'],
		readAuth: (work) => engine.read((view) => work({ view, table: tables.of(view) })),
		randomLetters: () => LETTERS,
		sha256: (text) => createHash('sha256').update(text).digest(),
		now: () => seconds,
		later: (_milliseconds, work) => void timers.push(work),
	};
	const workers = openWorkerPair().map((group) => new SimpleTokens(TTL_SECONDS, { ...ports, workers: group }));
	for (const worker of workers) {
		worker.start();
	}
	engine.write((view) => putToken(view, { user: 'ann', index: INDEX, hash: ports.sha256(LETTERS) }));
	apiWorker.applied = INDEX;
	/** Advances the clock by `count` seconds. Each timer fires after one second. */
	const pass = (count: number): void => {
		for (const until = seconds + count; seconds < until;) {
			seconds += 1;
			for (const timer of timers.splice(0)) {
				timer();
			}
		}
	};
	const isValid = (worker: number): boolean => typeof ports.readAuth((auth) => workers[worker]?.find(`${LETTERS}.${INDEX}`, auth)) === 'object';
	/** Presents a token of an entry that is not applied yet. Returns a function that ends the member's ReadIndex round, and returns the results. */
	const presentAhead = (letters: string) => {
		const results = [];
		workers[0].findAsync(`${letters}.${INDEX + 1}`, (found) => results.push(found.user ?? found));
		return (code: number) => {
			reads.shift()?.(code);
			return results;
		};
	};
	const applyNext = (letters: string): void => {
		engine.write((view) => putToken(view, { user: 'bob', index: INDEX + 1, hash: ports.sha256(letters) }));
		apiWorker.applied = INDEX + 1;
	};
	return { pass, isValid, presentAhead, applyNext };
}

test('simple tokens: a use on one API worker renews the token on the others', () => {
	const { pass, isValid } = open();
	for (const worker of [0, 0, 0, 1, 1, 1, 0]) {
		pass(TTL_SECONDS - 1);
		assert.equal(isValid(worker), true);
	}
});

test('simple tokens: a token that was not used for its TTL expires on all API workers', () => {
	const { pass, isValid } = open();
	assert.equal(isValid(0), true);
	pass(TTL_SECONDS + 1);
	assert.deepEqual([isValid(0), isValid(1)], [false, false]);
});

test('simple tokens: a token with an index beyond the log is rejected after one ReadIndex round, without a timer', () => {
	assert.deepEqual(open().presentAhead(NEWER)(CODES.ok.code), [CODES.invalid_auth_token.code]);
});

test('simple tokens: a token that another member has just issued works on a member that lags', () => {
	const { presentAhead, applyNext } = open();
	const endRound = presentAhead(NEWER);
	applyNext(NEWER);
	assert.deepEqual(endRound(CODES.ok.code), ['bob']);
});

test('simple tokens: a member that cannot catch up does not call the token invalid', () => {
	assert.deepEqual(open().presentAhead(NEWER)(CODES.no_leader.code), [CODES.no_leader.code]);
});
