/** The discovery options. config/discovery-config.ts validates them. */
import { MILLISECONDS_PER_HOUR } from '../../base/duration.ts';
import type { OptionSpec } from './spec.ts';

export const DISCOVERY_OPTIONS = {
	discovery: {
		type: 'text',
		default: '',
		help: 'URL of a discovery token (v2 protocol). GET /new?size=3 on any running quorate member returns one. Members started with the same URL find each other through it.',
	},
	'discovery-fallback': {
		type: 'choice',
		choices: ['exit', 'proxy'],
		default: 'exit',
		help: 'What to do if discovery finds that the cluster is already full. The member exits with either value, because there is no proxy mode.',
	},
	'discovery-proxy': {
		type: 'text',
		default: '',
		help: 'HTTP proxy for requests to the discovery service: http://host:port.',
	},
	'discovery-srv': {
		type: 'text',
		default: '',
		help: 'DNS domain whose SRV records (_etcd-server-ssl._tcp, _etcd-server._tcp) list the founding members.',
	},
	'discovery-srv-name': {
		type: 'text',
		default: '',
		help: 'Suffix of the service names that --discovery-srv looks up: _etcd-server-NAME._tcp.',
	},
	'discovery-token': {
		type: 'text',
		default: '',
		help: 'v3 discovery token. Members register under /_etcd/registry/TOKEN in the discovery cluster (--discovery-endpoints).',
	},
	'discovery-endpoints': {
		type: 'text',
		default: '',
		help: 'Client URLs of a running etcd or quorate cluster, through which new members find each other (v3 protocol): http://host:port,...',
	},
	'discovery-dial-timeout': {
		type: 'duration',
		min: 1,
		max: MILLISECONDS_PER_HOUR,
		default: '2s',
		help: 'Timeout for connecting to one of --discovery-endpoints.',
	},
	'discovery-request-timeout': {
		type: 'duration',
		min: 1,
		max: MILLISECONDS_PER_HOUR,
		default: '5s',
		help: 'Timeout for a response from --discovery-endpoints.',
	},
	'discovery-keepalive-time': {
		type: 'duration',
		min: 1,
		max: MILLISECONDS_PER_HOUR,
		default: '2s',
		help: 'Interval at which --discovery-endpoints is polled until all members have registered.',
	},
	'discovery-keepalive-timeout': {
		type: 'duration',
		min: 1,
		max: MILLISECONDS_PER_HOUR,
		default: '6s',
		help: 'Accepted but has no effect: each discovery request opens a new connection, and is limited by --discovery-request-timeout.',
	},
	'discovery-insecure-transport': {
		type: 'boolean',
		default: true,
		help: 'Connect without TLS to --discovery-endpoints that have no scheme. An explicit scheme takes precedence.',
	},
	'discovery-insecure-skip-tls-verify': {
		type: 'boolean',
		default: false,
		help: 'Do not verify the certificates of --discovery-endpoints. For tests only.',
	},
	'discovery-cert': {
		type: 'text',
		default: '',
		help: 'Client certificate file for --discovery-endpoints.',
	},
	'discovery-key': {
		type: 'text',
		default: '',
		help: 'Key file for --discovery-cert.',
	},
	'discovery-cacert': {
		type: 'text',
		default: '',
		help: "CA file for verifying --discovery-endpoints. Default: the system's CAs.",
	},
	'discovery-user': {
		type: 'text',
		default: '',
		help: 'User for --discovery-endpoints: name, or name:password.',
	},
	'discovery-password': {
		type: 'text',
		default: '',
		help: 'Password for --discovery-user. Set it in the environment or the configuration file, because other users of the machine can see the command line.',
	},
} as const satisfies Record<string, OptionSpec>;
