/** The long tests of the group `endurance`. */
import { GO } from '../../runner/setup.ts';
import { type ProveGroup, withParts } from './row.ts';

export const ENDURANCE: ProveGroup = {
	proves: 'nothing stalls or leaks over time',
	rows: {
		'erratic-watchers': {
			shows:
				'watchers with random speeds, pauses and small windows run for an hour over gRPC, the gateway and the proxy, in both placements: none stalls or skips an event',
			files: ['test/cluster/api-v3/erratic-watchers.test.ts'],
			environment: { SOAK_SECONDS: '3600', STEP_MS: '150' },
			release: { minutes: 1.4, environment: { SOAK_SECONDS: '45' } },
		},
		'client-soak': {
			shows:
				"etcd's Go client, jetcd, gRPC for Python and Node, and Rust's etcd-client, for an hour each, with one writer, 100 writers, 1,000 watchers, 5,000 leases and 1 MB values: each client keeps one connection throughout, and no call fails; with passwords, each library keeps its watches and leases across restarts and token expiry wherever it does on etcd",
			...withParts({ 'client-loads': ['test/clients/soak/client-soak.test.ts'], 'client-sessions': ['test/proofs/access/client-sessions.test.ts'] }),
			environment: {},
			programs: [
				GO,
				{ program: 'javac', arguments: ['-version'], package: 'default-jdk-headless' },
				{ program: 'mvn', arguments: ['-version'], package: 'maven' },
				{ program: 'cargo', arguments: ['--version'], package: 'cargo-web' },
				{ program: 'protoc', arguments: ['--version'], package: 'protobuf-compiler' },
			],
			release: { minutes: 12.9, isOptional: true, environment: { SECONDS: '60' } },
		},
		soak: {
			shows:
				'three members with own, TLS, auth, backups and 1 GB of live data serve the Kubernetes mix for an hour, with a fault every three minutes: the history is linearizable, and memory, descriptors and bytes in use level off',
			files: ['test/proofs/soak/soak.test.ts'],
			// The defaults are the full size, so that the variables can be set on the command line.
			environment: { QUORATE_DIST: '1' },
			release: { minutes: 71.2, isOptional: true, environment: { SOAK_MEGABYTES: '1000', SOAK_SECONDS: '3600', SOAK_RATE: '300' } },
		},
	},
};
