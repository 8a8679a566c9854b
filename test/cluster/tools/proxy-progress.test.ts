/**
 * Tests the proxy's watch responses other than events: progress notifications at the members' interval, and the confirmation of a cancel after a
 * compaction.
 */
import assert from 'node:assert/strict';
import { after, before, type TestContext, test } from 'node:test';
import { credentials, Client as GrpcClient } from '@grpc/grpc-js';
import { WatchStreamClient } from '../../support/clients/watch-stream.ts';
import { eventually } from '../../support/eventually.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { type ProxyProcess, startProxy } from '../../support/members/proxies.ts';

let member: Member;
let proxy: ProxyProcess;

before(async () => {
	member = await startMember({ flags: { 'watch-progress-notify-interval': '200ms' } });
	proxy = await startProxy({ endpoints: [member.clientUrl] });
});
after(async () => {
	member.client.close();
	await Promise.all([proxy.kill(), member.kill()]);
});

async function watch(t: TestContext, request: Parameters<WatchStreamClient['create']>[0]): Promise<WatchStreamClient> {
	const client = new GrpcClient(proxy.address, credentials.createInsecure());
	const stream = new WatchStreamClient(client);
	t.after(() => {
		stream.cancel();
		client.close();
	});
	stream.create(request);
	assert.ok((await stream.next()).created);
	return stream;
}

test("proxy: watches: an idle watcher gets progress at the members' interval, also inside a busy range", { timeout: 120_000 }, async (t) => {
	await watch(t, { key: Buffer.from('/a/'), range_end: Buffer.from('/a0') });
	const idle = await watch(t, { key: Buffer.from('/a/idle'), progress_notify: true });
	const revision = await member.client.put('/a/busy', '');
	let reached = 0;
	const notified = (async () => {
		for (let count = 0; count < 3 || reached < revision; count++) {
			reached = Number((await idle.next()).header?.revision);
		}
		return true;
	})();
	await eventually(() => Promise.race([notified, member.client.put('/a/busy', '').then(() => false)]), { what: 'three notifications', everyMs: 20 });
});

test('proxy: watches: canceling a watcher that was ended by a compaction is confirmed', { timeout: 120_000 }, async (t) => {
	await member.client.put('c', '1');
	await member.client.compact(await member.client.put('c', '2'));
	const stream = await watch(t, { key: Buffer.from('c'), start_revision: 1 } as never);
	const { watch_id, compact_revision } = await stream.next();
	assert.ok(Number(compact_revision) > 0);
	stream.send({ cancel_request: { watch_id } });
	assert.ok((await stream.next()).canceled);
});
