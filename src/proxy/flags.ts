/** The flags of `quorate grpc-proxy start`, with etcd's names and defaults. Some are ignored, and those for unsupported features are rejected. */
import { type Flag, ignoredFlag } from '../base/arguments/flag.ts';

export const PROXY_FLAGS: readonly Flag[] = [
	{ name: 'endpoints', type: 'strings', default: '127.0.0.1:2379', help: 'client URLs of the members, or of another proxy' },
	{ name: 'discovery-srv', type: 'string', help: 'domain to query for SRV records that list the endpoints' },
	{ name: 'discovery-srv-name', type: 'string', help: 'suffix of the SRV service name' },
	{ name: 'insecure-discovery', type: 'bool', help: 'accept SRV records for endpoints without TLS' },
	{ name: 'listen-addr', type: 'string', default: '127.0.0.1:23790', help: 'address to listen on for clients' },
	{ name: 'metrics-addr', type: 'string', help: 'additional URL to serve metrics and health on, such as http://127.0.0.1:4444' },
	{
		name: 'advertise-client-url',
		type: 'string',
		default: '127.0.0.1:23790',
		help: 'address to advertise in the member list; if empty, the real members are listed',
	},
	{ name: 'resolver-prefix', type: 'string', help: 'key prefix under which proxies register themselves' },
	{ name: 'resolver-ttl', type: 'int', help: 'TTL of the registration, in seconds' },
	{ name: 'namespace', type: 'string', help: 'prefix added to every key that clients use' },
	{ name: 'data-dir', type: 'string', default: 'default.proxy', help: 'directory for the certificate that --auto-tls generates' },
	{ name: 'cacert', type: 'string', help: 'CA bundle for verifying the members' },
	{ name: 'cert', type: 'string', help: 'certificate file for connecting to members; it must not have a common name' },
	{ name: 'key', type: 'string', help: 'key file for --cert' },
	{ name: 'insecure-skip-tls-verify', type: 'bool', help: 'skip the verification of member certificates (for testing only)' },
	{ name: 'cert-file', type: 'string', help: 'certificate file for serving clients' },
	{ name: 'key-file', type: 'string', help: 'key file for --cert-file' },
	{ name: 'trusted-ca-file', type: 'string', help: 'require client certificates that are signed by this CA' },
	{ name: 'client-crl-file', type: 'string', help: 'revocation list (CRL) for client certificates' },
	{ name: 'auto-tls', type: 'bool', help: 'serve clients with a generated self-signed certificate' },
	{ name: 'self-signed-cert-validity', type: 'uint', default: '1', help: 'validity of the --auto-tls certificate, in years' },
	{ name: 'listen-cipher-suites', type: 'strings', help: 'TLS 1.2 cipher suites for client connections' },
	{
		name: 'tls-min-version',
		type: 'string',
		default: 'TLS1.2',
		help: 'minimum TLS version for clients: TLS1.2 or TLS1.3',
		values: ['TLS1.2', 'TLS1.3'],
	},
	{ name: 'tls-max-version', type: 'string', help: 'maximum TLS version for clients: TLS1.2 or TLS1.3', values: ['TLS1.2', 'TLS1.3'] },
	{ name: 'host-whitelist', type: 'string', help: 'comma-separated host names accepted in plaintext HTTP requests, or * for all' },
	{ name: 'cors', type: 'string', help: 'comma-separated origins whose web pages may send requests, or * for all' },
	{ name: 'max-concurrent-streams', type: 'uint', default: '4294967295', help: 'maximum concurrent streams per client connection (capped at 16384)' },
	{ name: 'max-send-bytes', type: 'size', default: '1572864', help: 'maximum request size, such as 4194304 or 4MiB' },
	{ name: 'max-recv-bytes', type: 'size', default: '2147483647', help: 'maximum response size, such as 4194304 or 4MiB' },
	{ name: 'grpc-keepalive-min-time', type: 'duration', default: '5s', help: 'minimum interval between pings from a client' },
	{ name: 'grpc-keepalive-interval', type: 'duration', default: '2h0m0s', help: 'idle time after which a client is pinged (0 disables pings)' },
	{ name: 'grpc-keepalive-timeout', type: 'duration', default: '20s', help: 'timeout for the response to a ping' },
	{ name: 'dial-keepalive-time', type: 'duration', help: 'accepted for etcd compatibility; members are pinged every 6 s' },
	{ name: 'dial-keepalive-timeout', type: 'duration', default: '20s', help: 'accepted for etcd compatibility; pings time out after 2 s' },
	{ name: 'permit-without-stream', type: 'bool', help: 'accepted for etcd compatibility; members are pinged only while calls are in flight' },
	{ name: 'debug', type: 'bool', help: 'enable debug logging' },
	ignoredFlag('enable-pprof', 'bool', 'only members serve profiles'),
	ignoredFlag('endpoints-auto-sync-interval', 'duration', 'list all members with --endpoints or --discovery-srv'),
	ignoredFlag('experimental-enable-grpc-logging', 'bool', 'see /proxy/metrics for request counts'),
];

/** etcd flags that are rejected, each with an alternative. */
export const REFUSED_FLAGS: readonly (Flag & { readonly why: string })[] = [
	{
		name: 'experimental-leasing-prefix',
		type: 'string',
		help: '',
		why: 'use --consistency=s, which is served from a cache that is updated within milliseconds',
	},
	{
		name: 'experimental-serializable-ordering',
		type: 'bool',
		help: '',
		why: 'use linearizable reads (--consistency=l) if reads must never go back in time',
	},
];

/** Flags that `quorate ctl`'s TLS option parser expects. With this default and no certificates, the proxy uses TLS only for https URLs. */
export const HIDDEN_FLAGS: readonly Flag[] = [{ name: 'insecure-transport', type: 'bool', default: 'true', help: '' }];
