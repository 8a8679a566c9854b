/** The age of a `follow` copy whose watch is quiet while the cluster's revision grows. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, test } from 'node:test';
import { CopyAge } from '../../../../src/clients/library/copy-age.ts';
import { eventually } from '../../../support/eventually.ts';

/** The copy has two keys at revision 5, and its watch is at member 1. Resolves to the outcome of the first check. */
async function outcomeOf(t, member: number, range: object): Promise<string> {
	const stop = new AbortController();
	t.after(() => stop.abort());
	const age = new CopyAge({
		call: async (_method, request) => ({ header: { member_id: member, revision: 9 }, ...(request.count_only ? {} : range) }),
		async *watch(_request, signal) {
			yield { header: { member_id: 1, revision: 5 }, created: true };
			await once(signal, 'abort');
		},
	});
	age.reached(5, null);
	let isClosed = false;
	void Array.fromAsync(age.watch({ key: Uint8Array.of(1) }, stop.signal)).then(() => (isClosed = true));
	void age.checkUntil(stop.signal, { key: Uint8Array.of(1) }, { size: 2 });
	return eventually(() => (Number.isFinite(age.milliseconds) ? 'confirmed' : isClosed && 'reopened'), { what: 'the first check', withinMs: 60_000 });
}

describe('client: the age of a copy', { concurrency: true }, () => {
	for (const [name, member, range, outcome] of [
		['a read at the member of the watch confirms the copy', 1, {}, 'confirmed'],
		['a read at another member confirms an unchanged copy', 2, { count: 2 }, 'confirmed'],
		['a watch at another member is reopened if it has missed a put', 2, { count: 2, kvs: [{}] }, 'reopened'],
		['a watch at another member is reopened if it has missed a deletion', 2, { count: 1 }, 'reopened'],
	] as const) {
		test(name, async (t) => assert.equal(await outcomeOf(t, member, range), outcome));
	}
});
