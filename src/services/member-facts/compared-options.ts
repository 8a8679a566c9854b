/**
 * The options that should match on all members, and the effect of a mismatch. The strings that `value` returns must not change, because they are
 * compared between members that run different releases.
 */

import { showDuration } from '../../base/duration.ts';
import type { Config } from '../../config/config.ts';
import { ANY } from '../../config/settings/access.ts';
import { isSecured } from '../../config/settings/tls.ts';

interface ComparedOption {
	/** The option name shown in the finding. Defaults to this entry's key in COMPARED. */
	readonly option?: string;
	/** Returns null if the option does not apply to this member. */
	readonly value: (config: Config) => string | null;
	/** What happens if members differ. */
	readonly effect: string;
}

const TIMES = 'members with a shorter timeout start elections while the others still accept the leader';
const REQUESTS = 'a request that one member accepts is rejected by another';
const NAMES = 'a certificate that one member rejects is accepted by another';
const HANDSHAKES = 'a connection that one member rejects as too weak is accepted by another';
const PLAINTEXT = 'one member accepts connections without encryption or certificates';
/** URLs that only processes on the member's machine can reach. */
const LOCAL_URL = /^(unixs?:|https?:\/\/(localhost|127\.[\d.]+|\[::1\]):)/;

const COMPARED: Readonly<Record<string, ComparedOption>> = {
	'election-timeout': { value: ({ electionTimeout }) => showDuration(electionTimeout), effect: TIMES },
	'heartbeat-interval': { value: ({ heartbeatInterval }) => showDuration(heartbeatInterval), effect: TIMES },
	tuning: { value: ({ tuning }) => tuning, effect: 'the election timeout is shortened only if all voters have auto' },
	'leader-placement': {
		value: ({ leaderPlacement }) => leaderPlacement,
		effect: 'leadership stops following the write latency once it reaches a member with off',
	},
	'quota-backend-bytes': {
		value: ({ quotaBackendBytes }) => String(quotaBackendBytes),
		effect: 'the whole cluster rejects puts as soon as the smallest quota is exceeded',
	},
	'max-request-bytes': { value: ({ maxRequestBytes }) => String(maxRequestBytes), effect: REQUESTS },
	'max-txn-ops': { value: ({ maxTxnOps }) => String(maxTxnOps), effect: REQUESTS },
	'max-learners': { value: ({ maxLearners }) => String(maxLearners), effect: REQUESTS },
	'auto-compaction-retention': {
		value: ({ autoCompaction }) => retentionOf(autoCompaction),
		effect: 'the amount of history retained depends on which member is the leader',
	},
	'backup-target': {
		value: ({ backups }) => (backups === null ? 'none' : `${backups.target}${backups.keyFile === '' ? '' : ' (encrypted)'}`),
		effect: 'whether and where backups are made depends on which member is the leader',
	},
	'auth-token': { value: ({ auth }) => auth.token.kind, effect: 'a token issued by one member is rejected by another' },
	'enable-v2': { value: ({ enableV2 }) => String(enableV2), effect: 'the v2 API is enabled on only some members' },
	'v2-anonymous-access': { value: ({ auth }) => String(auth.v2AnonymousAccess), effect: 'some members serve v2 requests without authentication' },
	'client-cert-auth': {
		value: ({ clientTls }) => String(clientTls.requiresCertificate),
		effect: 'some members serve clients without a certificate',
	},
	'users-by-certificate': {
		option: 'client-cert-auth',
		value: ({ clientTls, auth }) => (clientTls.requiresCertificate ? String(auth.namesByCertificate) : null),
		effect: "only some members use a certificate's common name as the user name",
	},
	'peer-client-cert-auth': {
		value: ({ peerTls }) => String(peerTls.requiresCertificate),
		effect: 'any process that reaches the peer port of some members can impersonate a member',
	},
	'listen-client-urls': {
		value: (config) => schemesOf([...config.listenClientUrls, ...config.listenClientHttpUrls], config.advertiseClientUrls),
		effect: PLAINTEXT,
	},
	'listen-peer-urls': { value: (config) => schemesOf(config.listenPeerUrls, config.initialAdvertisePeerUrls), effect: PLAINTEXT },
	'client-cert-allowed-cn': { value: ({ clientTls }) => setOf(clientTls.allowedNames, 'any'), effect: NAMES },
	'client-cert-allowed-hostname': { value: ({ clientTls }) => setOf(clientTls.allowedHosts, 'any'), effect: NAMES },
	'peer-cert-allowed-cn': { value: ({ peerTls }) => setOf(peerTls.allowedNames, 'any'), effect: NAMES },
	'peer-cert-allowed-hostname': { value: ({ peerTls }) => setOf(peerTls.allowedHosts, 'any'), effect: NAMES },
	'peer-skip-client-san-verification': {
		value: ({ peerTls }) => (peerTls.requiresCertificate ? String(!peerTls.checksAddress) : null),
		effect: NAMES,
	},
	'tls-min-version': { value: (config) => (hasTls(config) ? config.clientTls.minVersion : null), effect: HANDSHAKES },
	'tls-max-version': {
		value: (config) => (hasTls(config) ? config.clientTls.maxVersion : null),
		effect: 'not every client can connect to every member',
	},
	'cipher-suites': { value: (config) => (hasTls(config) ? setOf(config.clientTls.ciphers, 'the default') : null), effect: HANDSHAKES },
	'auth-token-ttl': {
		value: ({ auth: { token } }) => showDuration(token.kind === 'simple' ? token.ttlSeconds * 1_000 : token.ttlMs),
		effect: 'the lifetime of a token depends on the member that issued it',
	},
	'bcrypt-cost': { value: ({ auth }) => String(auth.bcryptCost), effect: 'the strength of a password hash depends on the member that created it' },
	'audit-log': { value: ({ auth }) => (auth.auditLog === '' ? 'none' : 'an audit log'), effect: 'requests to some members are not audited' },
	cors: { value: ({ access }) => setOf(access.origins, 'none'), effect: 'a web origin that one member rejects is allowed by another' },
	// Compares only whether a list is set. The contents differ, because each member has its own host names.
	'host-whitelist': {
		value: ({ access: { hosts } }) => (hosts.length === 0 ? 'none' : hosts.includes(ANY) ? ANY : 'a list'),
		effect: 'only some members check the Host header',
	},
	'enable-grpc-gateway': { value: ({ enableGrpcGateway }) => String(enableGrpcGateway), effect: 'only some members serve the JSON gateway' },
};

export function comparedOptions(config: Config): Readonly<Record<string, string>> {
	return Object.fromEntries(
		Object.entries(COMPARED).flatMap(([name, { value }]) => {
			const text = value(config);
			return text === null ? [] : [[name, text]];
		}),
	);
}

/** Returns null for an option that this version does not know. */
export function effectOfMismatch(name: string): { readonly option: string; readonly effect: string } | null {
	const row = Object.hasOwn(COMPARED, name) ? COMPARED[name] : undefined;
	return row === undefined ? null : { option: row.option ?? name, effect: row.effect };
}

function hasTls({ clientTls, peerTls }: Config): boolean {
	return isSecured(clientTls) || isSecured(peerTls);
}

function setOf(values: readonly string[], empty: string): string {
	return values.length === 0 ? empty : [...new Set(values)].sort().join();
}

function schemesOf(listenUrls: readonly string[], advertised: readonly string[]): string {
	const reachable = listenUrls.filter((url) => !LOCAL_URL.test(url) || advertised.includes(url));
	return (reachable.length > 0 ? reachable : listenUrls).some((url) => url.startsWith('http:')) ? 'a URL without TLS' : 'no URL without TLS';
}

function retentionOf(compaction: Config['autoCompaction']): string {
	switch (compaction.mode) {
		case 'off':
			return 'off';
		case 'periodic':
			return showDuration(compaction.periodMs);
		case 'revision':
			return `${compaction.revisions} revisions`;
	}
}
