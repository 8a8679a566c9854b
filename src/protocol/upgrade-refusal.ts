/** Describes a proxy that does not pass the HTTP upgrade of a Raft stream. Members find the text in each other's dial errors, so it must not change. */

export const UPGRADE_REFUSED = 'a proxy or another server refused the HTTP upgrade';
export const UPGRADE_REMEDY = 'forward the peer port as plain TCP (in a service mesh, set appProtocol: tcp), or correct the peer URL';
