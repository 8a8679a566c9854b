/** The options for TLS, auth tokens, browser access and the audit log. */
import type { OptionSpec } from './spec.ts';

const DAY_SECONDS = 86_400;
/** bcrypt's own limits. */
const COST_MIN = 4;
const COST_MAX = 31;
const YEARS_MAX = 100;

export const SECURITY_OPTIONS = {
	'cert-file': {
		type: 'text',
		default: '',
		help: 'Server certificate (PEM) for https and unixs client URLs. Reloaded when it changes.',
	},
	'key-file': { type: 'text', default: '', help: 'Key (PEM) of --cert-file.' },
	'client-cert-auth': {
		type: 'boolean',
		default: false,
		help: 'Require a client certificate signed by a CA in --trusted-ca-file, which must be set.',
	},
	'trusted-ca-file': {
		type: 'text',
		default: '',
		help: 'CAs (PEM) for verifying client certificates. If set, clients must present a certificate.',
	},
	'client-crl-file': {
		type: 'text',
		default: '',
		help: 'Certificate revocation lists (PEM or DER). Clients with a revoked certificate are rejected.',
	},
	'client-cert-allowed-hostname': {
		type: 'text',
		default: '',
		help: 'Comma-separated host names. A client certificate must be valid for one of them.',
	},
	'client-cert-file': {
		type: 'text',
		default: '',
		help: 'Accepted but has no effect: a member does not connect to its own client port.',
	},
	'client-key-file': { type: 'text', default: '', help: 'Accepted but has no effect, like --client-cert-file.' },
	'auto-tls': {
		type: 'boolean',
		default: false,
		help: 'If --cert-file is not set, generate a self-signed certificate in the data directory. This encrypts client traffic but provides no authentication.',
	},
	'peer-cert-file': {
		type: 'text',
		default: '',
		help: 'Certificate (PEM) for incoming and outgoing peer connections. Reloaded when it changes.',
	},
	'peer-key-file': { type: 'text', default: '', help: 'Key (PEM) of --peer-cert-file.' },
	'peer-client-cert-auth': {
		type: 'boolean',
		default: false,
		help: 'Require peers to present a certificate signed by a CA in --peer-trusted-ca-file, which must be set.',
	},
	'peer-trusted-ca-file': {
		type: 'text',
		default: '',
		help: 'CAs (PEM) for verifying peer certificates. If set, connecting peers must present a certificate.',
	},
	'peer-client-cert-file': {
		type: 'text',
		default: '',
		help: 'Certificate for outgoing peer connections. Default: --peer-cert-file.',
	},
	'peer-client-key-file': { type: 'text', default: '', help: 'Key for --peer-client-cert-file.' },
	'peer-crl-file': {
		type: 'text',
		default: '',
		help: 'Certificate revocation lists (PEM or DER). Peers with a revoked certificate are rejected.',
	},
	'peer-cert-allowed-cn': {
		type: 'text',
		default: '',
		help: 'Comma-separated common names. A peer certificate must have one of them.',
	},
	'peer-cert-allowed-hostname': {
		type: 'text',
		default: '',
		help: 'Comma-separated host names. A peer certificate must be valid for one of them.',
	},
	'peer-skip-client-san-verification': {
		type: 'boolean',
		default: false,
		help: "Do not verify that a peer's certificate is valid for the address that it connects from.",
	},
	'peer-auto-tls': {
		type: 'boolean',
		default: false,
		help: 'If --peer-cert-file is not set, generate a self-signed certificate in the data directory. This encrypts peer traffic but provides no authentication.',
	},
	'self-signed-cert-validity': {
		type: 'integer',
		unit: 'years',
		min: 1,
		max: YEARS_MAX,
		default: 1,
		help: 'Validity period of the certificates that --auto-tls and --peer-auto-tls generate.',
	},
	'cipher-suites': {
		type: 'text',
		default: '',
		help: "Comma-separated TLS 1.2 cipher suites to allow, by their Go names. Default: Node's default suites.",
	},
	'tls-min-version': {
		type: 'choice',
		choices: ['TLS1.2', 'TLS1.3'],
		default: 'TLS1.2',
		help: 'Minimum TLS version.',
	},
	'tls-max-version': {
		type: 'choice',
		choices: ['', 'TLS1.2', 'TLS1.3'],
		default: '',
		help: 'Maximum TLS version. Empty means the newest that Node supports.',
	},
	'auth-token': {
		type: 'text',
		default: 'simple',
		help: "Type of auth token: 'simple', or 'jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m'. The signing method is RS, PS, ES or HS followed by 256, 384 or 512, or EdDSA. Without priv-key, this member can only verify tokens.",
	},
	'auth-token-ttl': {
		type: 'integer',
		unit: 'seconds',
		min: 1,
		max: 365 * DAY_SECONDS,
		default: 300,
		help: 'Idle time after which a simple token expires.',
	},
	'bcrypt-cost': {
		type: 'integer',
		unit: 'steps',
		min: COST_MIN,
		max: COST_MAX,
		default: 10,
		help: 'bcrypt cost factor for password hashes. Each step doubles the work.',
	},
	cors: {
		type: 'text',
		default: '',
		help: "Comma-separated origins from which browsers may call this member (CORS), such as https://example.com. '*' allows all. Default: none.",
	},
	'host-whitelist': {
		type: 'text',
		default: '',
		help: "Comma-separated host names accepted in plaintext HTTP requests, to prevent DNS rebinding. '*' accepts all. Localhost, IP addresses, the machine's name and the names in --advertise-client-urls are always accepted. If the list is empty, other names are rejected only for browsers.",
	},
} as const satisfies Record<string, OptionSpec>;

export const ACCESS_OPTIONS = {
	'client-cert-allowed-cn': {
		type: 'text',
		default: '',
		help: "Comma-separated common names. A client certificate must have one of them. In etcd's configuration file, this is allowed-cn under client-transport-security.",
	},
	'renew-certificates': {
		type: 'boolean',
		default: false,
		help: "Renew this member's certificates when a third of their validity period remains. The private keys do not change. Certificates issued by quorate pki are renewed by a member that has --pki-dir set. The member renews self-signed certificates (--auto-tls, --peer-auto-tls) itself.",
	},
	'pki-dir': {
		type: 'text',
		default: '',
		help: 'Local directory, created by quorate pki, that contains the CA key. This member uses it to renew certificates for itself and other members (--renew-certificates). Only one member per cluster needs it.',
	},
	'audit-log': {
		type: 'text',
		default: '',
		help: "File for the audit log, which has one JSON line (user, address, request, result) for each request to the v3 and v2 APIs and to other paths that require authentication. 'stderr' writes the lines to the member's log. Empty disables the audit log.",
	},
	'dashboard-writes': {
		type: 'boolean',
		default: false,
		help: 'Allow the dashboard to put and delete keys. Each write succeeds only if the key has not changed since it was displayed. If false, the dashboard is read-only.',
	},
} as const satisfies Record<string, OptionSpec>;
