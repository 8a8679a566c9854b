/** A key may be as long as a request, so the number of rows alone does not bound a listing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KeyListing } from '../../../src/protocol/interfaces/key-browser.ts';
import { startMember } from '../../support/members/member.ts';

test('dashboard: keys: long keys make the pages shorter, and the cursors fit into a URL', async (t) => {
	const member = await startMember();
	t.after(() => member.stop());
	const keys = Array.from({ length: 30 }, (_, i) => btoa(`a/${100 + i}${'k'.repeat(400_000)}`));
	for (const key of keys) {
		await (await fetch(`${member.clientUrl}/v3/kv/put`, { method: 'POST', body: JSON.stringify({ key }) })).text();
	}
	const listed: string[] = [];
	for (let lo: string | null = ''; lo !== null;) {
		const text: string = await (await fetch(`${member.clientUrl}/dashboard/keys?${new URLSearchParams({ prefix: btoa('a/'), lo })}`)).text();
		assert.ok(text.length < 8_000_000, `a page of ${text.length} bytes`);
		const page = JSON.parse(text) as KeyListing;
		listed.push(...page.rows.map(({ key }) => key));
		lo = page.next;
	}
	assert.ok(listed.join() === keys.join(), 'each key is listed once');
});
