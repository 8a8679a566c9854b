/** A signal ends the wait of `lock` and `elect`, whenever it arrives. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SessionTransport } from '../../../../src/admin/ctl/session-transport.ts';
import { untilChanged } from '../../../../src/clients/library/feed.ts';

const wait = (stream, signal) =>
	untilChanged(new SessionTransport({ stream }, { isAdmitted: true }), { range: { key: Buffer.from('k') }, without: null, revision: 1, signal });

test('ctl: waiting for an event: a signal during the preceding read ends the wait', async () => {
	await wait(() => assert.fail('a stream was opened'), AbortSignal.abort());
});

test('ctl: waiting for an event: a signal while the stream opens cancels that stream', async () => {
	const controller = new AbortController();
	const calls = [];
	const stream = () => {
		controller.abort();
		return Promise.resolve({ send: () => calls.push('send'), cancel: () => calls.push('cancel'), responses: [] });
	};
	await wait(stream, controller.signal);
	assert.equal(calls[0], 'cancel');
});

test('ctl: waiting for an event: a refused watch ends the wait, so that the caller reads again', async () => {
	const message = { canceled: true, cancel_reason: 'etcdserver: tenant watch limit exceeded' };
	const watch = async function* () {
		yield message;
	};
	const options = { range: { key: Buffer.from('k') }, without: null, revision: 1, signal: new AbortController().signal };
	assert.equal(await untilChanged({ watch }, options), undefined);
});
