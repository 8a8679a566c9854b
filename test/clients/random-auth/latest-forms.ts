/**
 * Rewrites the responses of Debian's etcd that later versions have changed, so that quorate's responses can be compared exactly. The names in the
 * comments are entries in known-differences.md. test/proofs/access/refusals.test.ts compares the same refusals with the latest etcd itself.
 */
import { READ_WRITE } from '../../support/clients/auth-client.ts';
import { type AnyRequest, ROOT } from './steps.ts';

const REFUSALS = [
	{ status: 3, name: 'InvalidArgument', reason: 'user name is empty' },
	{ status: 7, name: 'PermissionDenied', reason: 'permission denied' },
	{ status: 16, name: 'Unauthenticated', reason: 'invalid auth token' },
];
const ALL_KEYS = { permType: READ_WRITE, range_end: Buffer.of(0) };

export function inLatestForm(request: AnyRequest, response: string): string {
	// `auth-root-role`
	if (request.kind === 'role_get' && request.role === ROOT && response.startsWith('{')) {
		return JSON.stringify({ ...JSON.parse(response), perm: [ALL_KEYS] });
	}
	for (const { status, name, reason } of REFUSALS) {
		const standard = `status ${status}: etcdserver: ${reason}`;
		// `auth-maintenance-words`
		if (request.kind === 'hash_kv' && response === `status 2: auth: ${reason}`) {
			return standard;
		}
		// `auth-watch-words`: the reason is that of a read of the same keys (advisories.ts).
		if (request.kind === 'watch' && response === standard) {
			return `canceled, created true, ID -1: rpc error: code = ${name} desc = etcdserver: ${reason}`;
		}
	}
	return response;
}
