/** The long tests of the connections between members. They are part of the table in ../prove-rows.ts. */

export const NETWORK_ROWS = {
	partitions: {
		shows:
			'the leader is partitioned from the others 20 times, in both directions or in one: no stale linearizable read, no lost write, and hashes match',
		files: ['test/cluster/partitions.test.ts'],
		environment: { ROUNDS: '10', PUTS_PER_SECOND: '0' },
		inBothPlacements: true,
	},
	tls: {
		shows:
			'every listener rejects invalid connections and reports why; the CA of three members is rotated three times under load without a failed request; plaintext members migrate to TLS; members renew their certificates',
		files: [
			'test/cluster/tls.test.ts',
			'test/cluster/ca-rotation.test.ts',
			'test/cluster/plain-to-tls.test.ts',
			'test/cluster/certificate-renewal.test.ts',
		],
		environment: { ROUNDS: '3', PUTS: '1000' },
	},
} as const;
