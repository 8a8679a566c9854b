/** The long tests of the connections between members. They are part of the table in ../prove-rows.ts. */
import type { NeededProgram } from '../setup.ts';

const IP: NeededProgram = { program: 'ip', arguments: ['-V'], package: 'iproute2' };
const NFT: NeededProgram = { program: 'nft', arguments: ['--version'], package: 'nftables' };
const CC: NeededProgram = { program: 'cc', arguments: ['--version'], package: 'gcc' };

export const NETWORK_ROWS = {
	'dns-outage': {
		shows:
			'three members with peer TLS and names as peer URLs, under load for ten minutes, with DNS failing for five: no link is dropped, no election starts, and no request fails. Needs root',
		files: ['test/proofs/network/dns-outage.test.ts'],
		environment: { SOAK_SECONDS: '600' },
		inBothPlacements: true,
		programs: [IP],
	},
	'dns-redial': {
		shows:
			'while DNS fails, members reconnect, renew leases, send snapshots, verify names in certificates and stop cleanly; hanging lookups do not delay fsyncs. Needs root',
		files: ['test/proofs/network/dns-redial.test.ts', 'test/proofs/network/thread-pool.test.ts'],
		environment: {},
		inBothPlacements: true,
		programs: [IP, NFT],
	},
	listeners: {
		shows:
			'every listener of the member, the proxy and the gateway on 0.0.0.0 serves IPv4 and IPv6, and starts on a machine without IPv6. Needs root',
		files: ['test/proofs/network/listeners.test.ts'],
		environment: {},
		inBothPlacements: true,
		programs: [IP, CC],
	},
	resets: {
		shows:
			'ten resets of all peer traffic for 150 ms do not depose the leader, and ten killed leaders are replaced before the election timeout. Needs root',
		files: ['test/proofs/network/resets.test.ts'],
		environment: { ROUNDS: '10' },
		inBothPlacements: true,
		programs: [IP, NFT],
	},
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
