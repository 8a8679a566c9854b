/** Tests when cached S3 credentials are refreshed, with a manual clock. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { CredentialCache } from '../../../../src/services/backups/targets/credential-cache.ts';
import type { IssuedCredentials } from '../../../../src/services/backups/targets/credential-service.ts';

const MINUTE = 60_000;

class Fixture {
	now = 0;
	requests = 0;
	lifetime = 60 * MINUTE;
	isDown = false;
	readonly cache = new CredentialCache({ now: () => this.now, request: () => this.#request() });

	/** Returns the number of the request that issued the credentials, after letting a background refresh finish. */
	async at(minutes: number): Promise<number> {
		this.now = minutes * MINUTE;
		const { accessKeyId } = await this.cache.get();
		await settle();
		return Number(accessKeyId);
	}

	async #request(): Promise<IssuedCredentials> {
		this.requests += 1;
		if (this.isDown) {
			throw new Error('down');
		}
		return { credentials: { accessKeyId: String(this.requests), secretAccessKey: 's', sessionToken: 't' }, expiresAt: this.now + this.lifetime };
	}
}

test('backups: credential cache: concurrent and later callers share one request', async () => {
	const fixture = new Fixture();
	await Promise.all([fixture.at(0), fixture.at(0)]);
	await fixture.at(49);
	assert.equal(fixture.requests, 1);
});

test('backups: credential cache: credentials are refreshed in the background before they expire', async () => {
	const fixture = new Fixture();
	assert.deepEqual([await fixture.at(0), await fixture.at(51), await fixture.at(51)], [1, 1, 2]);
});

test('backups: credential cache: credentials that are about to expire are not used', async () => {
	const fixture = new Fixture();
	assert.deepEqual([await fixture.at(0), await fixture.at(59.5)], [1, 2]);
});

test('backups: credential cache: short-lived credentials are cached too', async () => {
	const fixture = new Fixture();
	fixture.lifetime = MINUTE;
	assert.deepEqual([await fixture.at(0), await fixture.at(0.4), await fixture.at(0.4)], [1, 1, 1]);
});

test('backups: credential cache: an outage of the service is reported only when the credentials run out', async () => {
	const fixture = new Fixture();
	await fixture.at(0);
	fixture.isDown = true;
	assert.deepEqual([await fixture.at(51), await fixture.at(58)], [1, 1]);
	await assert.rejects(fixture.at(60), /down/);
});

test('backups: credential cache: a failed request is repeated only after a pause', async () => {
	const fixture = new Fixture();
	fixture.isDown = true;
	await assert.rejects(fixture.at(0), /down/);
	fixture.isDown = false;
	await assert.rejects(fixture.at(0.01), /down/);
	assert.equal(await fixture.at(1), 2);
});

test('backups: credential cache: discarding old credentials keeps their replacement', async () => {
	const fixture = new Fixture();
	const old = await fixture.cache.get();
	fixture.cache.discard(old);
	await fixture.at(0);
	fixture.cache.discard(old);
	assert.equal(await fixture.at(0), 2);
});
