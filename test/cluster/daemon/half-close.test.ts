/** Clients such as `printf ... | socat` close their side of the connection as soon as they have sent the request. */
// Tier: extended
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { type Member, startMember } from '../../support/members/member.ts';

const LONG_POLL = '/v2/keys/never?wait=true';

let member: Member;
before(async () => {
	member = await startMember();
});
after(() => member.kill());

/** Resolves when the member has closed the connection. */
function get(...paths: readonly string[]): Promise<string> {
	const requests = paths.map((path) => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`);
	return text(connect(Number(new URL(member.clientUrl).port), '127.0.0.1').end(requests.join('')));
}

for (const path of ['/metrics', '/health', '/readyz?verbose', '/debug/vars', '/v2/keys/?quorum=true', '/v2/stats/self']) {
	test(`cluster: half-close: GET ${path} gets its response`, async () => {
		assert.match(await get(path), /^HTTP\/1\.1 200 OK.*\r\n\r\n./s);
	});
}

test('cluster: half-close: a long poll is ended, also if it is pipelined', { timeout: 60_000 }, async () => {
	await Promise.all([get(LONG_POLL), get('/metrics', LONG_POLL), get(LONG_POLL, '/metrics')]);
});
