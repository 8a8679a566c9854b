/**
 * Compares the exact form of each refusal with the reference version of etcd: the gRPC status and its message, or the response that reports the
 * refusal. Client libraries decide by this form whether to log in again, to retry or to give up.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Client, credentials } from '@grpc/grpc-js';
import { RPC_ROWS } from '../../support/access/auth-rows.ts';
import { AS_GO_CLIENT } from '../../support/clients/auth-client.ts';
import { WatchStreamClient } from '../../support/clients/watch-stream.ts';
import { PASSWORD, SecuredCluster, type System, tokenFlags } from './secured-cluster.ts';

const WATCH = '/etcdserverpb.Watch/Watch';
const OBSERVE = '/v3electionpb.Election/Observe';
/** In the order of the columns of RPC_ROWS. */
const CALLERS = ['no token', 'invalid token', 'no permission'];
const INVALID_TOKEN = 'etcdserver: invalid auth token';

for (const kind of ['simple', 'jwt'] as const) {
	test(`refusals: with ${kind} tokens, every method refuses a caller in the same form as etcd`, async (t) => {
		const etcd = await refusalsOf(t, 'etcd', kind);
		const expected = Object.entries(etcd).map(([call, refusal]) => [call, withKnownDifferences(call, refusal)]);
		assert.deepEqual(await refusalsOf(t, 'quorate', kind), Object.fromEntries(expected));
	});
}

/** test/clients/known-differences.md lists these cases. */
function withKnownDifferences(call: string, refusal: string): string {
	// etcd ends the stream as if it had succeeded, so the observer stops without an error.
	if (call.startsWith(OBSERVE) && refusal === 'status 0: ') {
		return call.endsWith('invalid token') ? `status 16: ${INVALID_TOKEN}` : 'status 2: election: observe closed early';
	}
	// etcd loses the status in these services. Clients get the form that makes them log in again after any other call.
	return /^\/v3(lock|election)pb/.test(call) && refusal === `status 2: ${INVALID_TOKEN}` ? `status 16: ${INVALID_TOKEN}` : refusal;
}

async function refusalsOf(t: TestContext, system: System, kind: 'simple' | 'jwt'): Promise<Record<string, string>> {
	const { client, endpoints } = await SecuredCluster.start(t, system, 1, tokenFlags(kind, 3_600));
	const streams = new Client(new URL(endpoints[0]).host, credentials.createInsecure(), AS_GO_CLIENT);
	t.after(() => streams.close());
	const headers = [{}, { token: 'nobody.1' }, { token: await client.login('app', PASSWORD) }];
	const refusals: Record<string, string> = {};
	for (const [path, { request, expected }] of Object.entries(RPC_ROWS).filter(([each]) => !each.startsWith('/quoratepb.'))) {
		for (const [i, caller] of CALLERS.entries()) {
			if (expected[i] !== '-' || path === OBSERVE) {
				const stream = new WatchStreamClient(streams, headers[i], path);
				refusals[`${path}, ${caller}`] = await (path === WATCH ? refusedCreations(stream, request) : finalStatus(stream, request));
			}
		}
	}
	return refusals;
}

async function finalStatus(stream: WatchStreamClient, request: Uint8Array): Promise<string> {
	stream.sendBytes(request);
	stream.halfClose();
	const { status, message } = await stream.ended;
	return `status ${status}: ${message}`;
}

/** The second creation shows that the stream is still open. */
async function refusedCreations(stream: WatchStreamClient, request: Uint8Array): Promise<string> {
	const create = async (): Promise<string> => {
		stream.sendBytes(request);
		const { watch_id, created, canceled, cancel_reason } = await stream.next();
		return `ID ${watch_id}, created ${created}, canceled ${canceled}: ${cancel_reason}`;
	};
	const responses = [await create().catch(String), await create().catch(String)];
	stream.cancel();
	return responses.join('; ');
}
