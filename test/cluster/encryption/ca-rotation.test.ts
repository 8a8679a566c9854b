/**
 * Manually rotates the CA of a TLS cluster under load, without a restart: trust both CAs, replace the certificates, then remove the old CA. Some
 * writers keep their connections and others open a new one for each write. No request may fail.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { ClientTls } from '../../support/clients/client-tls.ts';
import { KvClient } from '../../support/clients/kv-client.ts';
import { callTls } from '../../support/clients/tls-caller.ts';
import { delay, eventually } from '../../support/eventually.ts';
import { isFullForm } from '../../support/full-form.ts';
import { endMembers, type SecureMember, startSecureMembers } from '../../support/members/secure-members.ts';
import { type CertificateFiles, TestPki } from '../../support/network/test-pki.ts';

const NAMES = ['m1', 'm2', 'm3'];
const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const PUTS_BETWEEN = Number(process.env['PUTS'] ?? 12);
const DEADLINE_MS = 20_000;
/** Pause after each put. A higher rate adds no coverage while certificates are issued and members start. */
const PAUSE_MS = isFullForm ? 0 : 20;

/** Runs two writers per member: one reuses its connection, and the other reconnects for each put. */
class RotationLoad {
	readonly #urls: readonly string[];
	readonly #failures: string[] = [];
	/** The TLS options for new connections. */
	tls: ClientTls;
	#puts = 0;
	#isStopping = false;
	readonly #running: Promise<unknown>;

	constructor(members: readonly SecureMember[], tls: ClientTls) {
		this.#urls = members.map(({ addresses }) => addresses.clientUrl);
		this.tls = tls;
		this.#running = Promise.all(this.#urls.flatMap((url, i) => [this.#writeReusingConnection(url, i), this.#writeReconnecting(url, i)]));
	}

	/** Resolves after `puts` more puts have succeeded, or one has failed. */
	async more(puts: number): Promise<void> {
		const from = this.#puts;
		await eventually(() => this.#puts >= from + puts || this.#failures.length > 0, { what: `${puts} puts` });
	}

	async stop(): Promise<readonly string[]> {
		this.#isStopping = true;
		await this.#running;
		return this.#failures;
	}

	async #writeReusingConnection(url: string, i: number): Promise<void> {
		const client = new KvClient(url, this.tls);
		while (!this.#isStopping) {
			await this.#put(client, `kept/${i}`);
		}
		client.close();
	}

	async #writeReconnecting(url: string, i: number): Promise<void> {
		while (!this.#isStopping) {
			const client = new KvClient(url, this.tls);
			await this.#put(client, `new/${i}`);
			client.close();
		}
	}

	async #put(client: KvClient, key: string): Promise<void> {
		try {
			await client.put(key, 'v', DEADLINE_MS);
			this.#puts += 1;
			await delay(PAUSE_MS);
		} catch (error) {
			this.#failures.push(`${key}: ${String(error)}`);
			this.#isStopping = true;
		}
	}
}

/** Replaces the file atomically, as an operator must: a partially written file is invalid. */
function replaceFile(path: string, content: string | Buffer): void {
	writeFileSync(`${path}.new`, content);
	renameSync(`${path}.new`, path);
}

function replacePair(old: CertificateFiles, now: CertificateFiles): void {
	replaceFile(old.key, readFileSync(now.key));
	replaceFile(old.cert, readFileSync(now.cert));
}

/** Performs one rotation, with many requests between its steps. */
async function rotate(
	members: readonly SecureMember[],
	trusted: string,
	load: RotationLoad,
	{ from, to }: { readonly from: TestPki; readonly to: TestPki },
) {
	const client = await to.issue('client');
	const both = Buffer.concat([readFileSync(from.ca), readFileSync(to.ca)]);
	load.tls = { ...load.tls, ca: both };
	await load.more(PUTS_BETWEEN);
	replaceFile(trusted, both);
	await load.more(PUTS_BETWEEN);
	for (const { files, addresses } of members) {
		replacePair(files, await to.issue(`${addresses.name}-next`, { commonName: addresses.name }));
		await load.more(PUTS_BETWEEN);
	}
	load.tls = to.clientTls(client);
	await load.more(PUTS_BETWEEN);
	replaceFile(trusted, readFileSync(to.ca));
	await load.more(PUTS_BETWEEN);
}

test('cluster: tls: the CA of three members is rotated under load and no request fails', async () => {
	const first = await TestPki.make('CA 0');
	const trusted = join(first.directory, 'trusted.crt');
	replaceFile(trusted, readFileSync(first.ca));
	const members = await startSecureMembers(first, NAMES, () => ({ 'trusted-ca-file': trusted, 'peer-trusted-ca-file': trusted }));
	try {
		let former = first;
		let current = first;
		const load = new RotationLoad(members, first.clientTls(await first.issue('client')));
		await load.more(PUTS_BETWEEN);
		for (let round = 1; round <= ROUNDS; round++) {
			former = current;
			current = await TestPki.make(`CA ${round}`);
			await rotate(members, trusted, load, { from: former, to: current });
		}
		assert.deepEqual(await load.stop(), []);
		await assertOnlyTrusts(members, current, former);
	} finally {
		await endMembers(members);
	}
});

/** Checks that new connections, from clients and from a restarted member, use the current CA, and that the former CA is rejected. */
async function assertOnlyTrusts(members: readonly SecureMember[], current: TestPki, former: TestPki): Promise<void> {
	const [{ addresses, member }] = members as readonly [SecureMember];
	const outdated = { ...former.clientTls(await former.issue('client')), ca: readFileSync(current.ca) };
	assert.equal((await callTls(Number(new URL(addresses.clientUrl).port), outdated)).response, '');
	await member.waitForLog('the client certificate was rejected');
	await member.kill();
	await member.start();
	const client = new KvClient(addresses.clientUrl, current.clientTls(await current.issue('client')));
	await client.put('after', 'rotation', DEADLINE_MS);
	client.close();
	for (const each of members) {
		assert.equal(each.member.lines.filter((line) => line.includes('rejected connection on peer endpoint')).length, 0, each.member.name);
	}
}
