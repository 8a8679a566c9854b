/** The flags that `mirror` and `make-mirror` share. */
import type { Flag } from '../../../base/arguments/flag.ts';

export const DESTINATION_FLAGS: readonly Flag[] = [
	{ name: 'dest-cacert', type: 'string', help: "CA certificate file for verifying the destination's servers" },
	{ name: 'dest-cert', type: 'string', help: 'client TLS certificate file for the destination' },
	{ name: 'dest-insecure-transport', type: 'bool', default: 'true', help: 'use plaintext for the destination unless a certificate is given' },
	{ name: 'dest-key', type: 'string', help: 'client TLS key file for the destination' },
	{ name: 'dest-password', type: 'string', help: 'password for --dest-user' },
	{ name: 'dest-prefix', type: 'string', help: 'prefix that replaces --prefix in the destination' },
	{ name: 'dest-user', type: 'string', help: 'name[:password] to authenticate with at the destination' },
	{ name: 'max-txn-ops', type: 'uint', default: '128', help: 'maximum number of operations per transaction' },
	{ name: 'no-dest-prefix', type: 'bool', help: 'strip --prefix from the keys in the destination' },
	{ name: 'prefix', type: 'string', help: 'mirror only the keys with this prefix' },
];
