/** The part of the option table (options.ts) about access control: tokens, passwords, and the log of who did what. The rules are in auth-settings.ts. */
import type { OptionSpec } from './option-spec.ts';

const DAY_SECONDS = 86_400;
/** bcrypt's own bounds. */
const COST_MIN = 4;
const COST_MAX = 31;

export const AUTH_OPTIONS = {
	'auth-token': {
		group: 'security',
		type: 'text',
		default: 'simple',
		help: "Type of the tokens that users get when they log in: 'simple', or 'jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m'. Methods: RS, PS, ES, HS with 256, 384, 512, and EdDSA. Without priv-key, this member only verifies tokens.",
	},
	'auth-token-ttl': {
		group: 'security',
		type: 'integer',
		unit: 'seconds',
		min: 1,
		max: 365 * DAY_SECONDS,
		default: 300,
		help: 'Time after its last use at which a simple token expires.',
	},
	'bcrypt-cost': {
		group: 'security',
		type: 'integer',
		unit: 'steps',
		min: COST_MIN,
		max: COST_MAX,
		default: 10,
		help: 'Cost of hashing a password. Each step doubles the work.',
	},
	'enable-v2': {
		group: 'member',
		type: 'boolean',
		default: true,
		shownDefault: '<true, unless it was off before>',
		help: 'Serve the v2 API: /v2, /mod and discovery tokens. false: they answer 404, and keys of v2 stay stored. It is off by default on a member that took over an etcd, or joined a cluster, that did not serve it.',
	},
	'v2-anonymous-access': {
		group: 'quorate',
		type: 'boolean',
		default: true,
		help: 'While access control of v3 is on, allow requests without credentials to use the v2 API, as etcd does. false: refuse them (401). This covers keys, locks, leaders, members, statistics and discovery tokens.',
	},
	'audit-log': {
		group: 'quorate',
		type: 'text',
		default: '',
		help: "File for the audit log. It gets one line of JSON, with user, address, request and result, for each request to the v3 and v2 APIs and to paths that require a user. 'stderr': write the lines to the log. Empty: no audit log.",
	},
} as const satisfies Record<string, OptionSpec>;
