/** The methods whose requests a member counts and times. A gRPC method is named by its path, also if it is called through the JSON gateway. */

/** Requests for v2 keys are named by their HTTP method. `v2/watch` stands for those that wait, and `v2/other` for the rest of the v2 API. */
export const V2_METHODS = ['v2/GET', 'v2/HEAD', 'v2/PUT', 'v2/POST', 'v2/DELETE', 'v2/watch', 'v2/other'] as const;
export type V2Method = (typeof V2_METHODS)[number];

export const READ_METHODS: ReadonlySet<string> = new Set(['/etcdserverpb.KV/Range', '/etcdserverpb.KV/RangeStream', 'v2/GET', 'v2/HEAD']);
export const WRITE_METHODS: ReadonlySet<string> = new Set([
	'/etcdserverpb.KV/Put',
	'/etcdserverpb.KV/DeleteRange',
	'/etcdserverpb.KV/Txn',
	'v2/PUT',
	'v2/POST',
	'v2/DELETE',
]);
/** The calls of these methods wait on purpose, or last until the client ends them. */
export const LASTING_METHODS: ReadonlySet<string> = new Set([
	'/etcdserverpb.Watch/Watch',
	'/etcdserverpb.Lease/LeaseKeepAlive',
	'/etcdserverpb.Maintenance/Snapshot',
	'/v3lockpb.Lock/Lock',
	'/v3electionpb.Election/Campaign',
	'/v3electionpb.Election/Observe',
	'/grpc.health.v1.Health/Watch',
	'v2/watch',
	'v2/other',
]);

export function isV2Method(method: string): method is V2Method {
	return method.startsWith('v2/');
}
