/** Parses the command line of `quorate init`. */
import { isIP } from 'node:net';
import { isAbsolute, normalize } from 'node:path';
import { isNetworkUrl, urlHost } from '../../admin/setup/addresses.ts';
import { SERVICE_DATA_DIRECTORY } from '../../admin/setup/member-folder.ts';
import { type Founder, type NewCluster, PKI_FOLDER } from '../../admin/setup/new-cluster.ts';
import { ADMINISTRATOR } from '../../admin/setup/pki-directory.ts';
import { type CommandSpec, type Help, readCommandLine, type UsageError, usageError } from '../../base/arguments/command-line.ts';
import type { Flag } from '../../base/arguments/flag.ts';
import type { FlagValues } from '../../base/arguments/flag-values.ts';
import { canonicalAddress } from '../../base/ip-address.ts';
import { type OptionName, optionSpec, shownDefault } from '../../config/options/table.ts';
import { BUCKET_OPTIONS } from '../../config/sources/borrowed.ts';
import { MEMBER_NAME } from '../../daemon/join-token.ts';
import { AUTHORITY } from '../../net/tls/authority.ts';

export type InitArguments = Help | UsageError | ({ readonly kind: 'init' } & NewCluster);

interface Listed {
	readonly argument: string;
	readonly name: string;
	readonly host: string;
}

const PORT_RANGE = [1, 65_535] as const;
const PORT_FLAGS = ['client-port', 'peer-port', 'metrics-port'] as const;
const BACKUP_OPTIONS: readonly OptionName[] = ['backup-target', ...BUCKET_OPTIONS];
/** The cluster's folder already uses these names. */
const RESERVED_NAMES = [AUTHORITY, PKI_FOLDER, ADMINISTRATOR];
const IN_PLACE = '.';

const INIT: CommandSpec = {
	name: 'init',
	long: `Usage: quorate init NAME=HOST... [flags]

Writes the files for a new cluster, and prints the commands that start it. HOST is the IP address or
host name at which clients and the other members reach that member. For example:

  quorate init m1=10.0.0.1 m2=10.0.0.2 m3=10.0.0.3 --backup-target /mnt/backups/quorate

Each member gets a folder with its certificates and a configuration file, which has mutual TLS,
compaction, a port for metrics and, with --backup-target, encrypted backups. The folder pki gets the
CA and a client certificate for the user root. Nothing is overwritten, and no machine is contacted.`,
	flags: [
		{ name: 'dir', type: 'string', default: 'cluster', help: 'The folder to create. It must not exist.' },
		{
			name: 'config-dir',
			type: 'string',
			default: '/etc/quorate',
			help: `Where a member's folder will be on its machine. With ${IN_PLACE}, the member is started in its folder, without systemd.`,
		},
		{
			name: 'data-dir',
			type: 'string',
			shownDefault: SERVICE_DATA_DIRECTORY,
			help: `Where a member keeps its data. With --config-dir ${IN_PLACE}, the default is data, in the member's folder.`,
		},
		{ name: 'client-port', type: 'uint', default: '2379', range: PORT_RANGE, help: 'The port for clients.' },
		{ name: 'peer-port', type: 'uint', default: '2380', range: PORT_RANGE, help: 'The port for the other members.' },
		{ name: 'metrics-port', type: 'uint', default: '2381', range: PORT_RANGE, help: 'The port for metrics and health checks, without TLS.' },
		...BACKUP_OPTIONS.map((name): Flag => {
			const copied = name === 'backup-s3-credentials-file' ? " The file is copied into each member's folder." : '';
			return { name, type: 'string', shownDefault: shownDefault(name), help: optionSpec(name).help + copied };
		}),
	],
};

/** `argv` holds the arguments after `init`. */
export function readInitArguments(argv: readonly string[]): InitArguments {
	const read = readCommandLine(INIT, argv);
	if (read.kind !== 'run') {
		return read;
	}
	const { flags, args } = read;
	const listed = args.map(listedOf);
	const problem = problemOfMembers(listed) ?? problemOfFlags(flags);
	if (problem !== null) {
		return usageError(INIT, problem);
	}
	const configDir = flags.text('config-dir');
	return {
		kind: 'init',
		directory: flags.text('dir'),
		members: listed.map((member) => founderOf(member, flags)),
		configDir,
		dataDir: flags.text('data-dir') || (configDir === IN_PLACE ? 'data' : SERVICE_DATA_DIRECTORY),
		backups: Object.fromEntries(BACKUP_OPTIONS.filter((name) => flags.isGiven(name)).map((name) => [name, flags.text(name)])),
	};
}

function listedOf(argument: string): Listed {
	const [, name = '', host = ''] = /^([^=]*)=(.*)$/s.exec(argument) ?? [];
	return { argument, name, host: canonicalAddress(host.replace(/^\[(.*)\]$/, '$1')).toLowerCase() };
}

function founderOf({ name, host }: Listed, flags: FlagValues): Founder {
	const at = (flag: (typeof PORT_FLAGS)[number]): string => `${urlHost(host)}:${flags.integer(flag)}`;
	return { name, clientUrls: [`https://${at('client-port')}`], peerUrls: [`https://${at('peer-port')}`], metricsUrl: `http://${at('metrics-port')}` };
}

function problemOfMembers(members: readonly Listed[]): string | null {
	for (const [position, member] of members.entries()) {
		const rule = brokenRule(member, members.slice(0, position));
		if (rule !== null) {
			return `${JSON.stringify(member.argument)}: ${rule}`;
		}
	}
	return members.length === 0 ? 'init requires the members, as in m1=10.0.0.1 m2=10.0.0.2 m3=10.0.0.3' : null;
}

/** Names are compared without regard to case, because some file systems do so. */
function brokenRule({ name, host }: Listed, earlier: readonly Listed[]): string | null {
	if (name === '' || /[,=]/.test(host)) {
		return 'each member must be a separate argument of the form NAME=HOST, such as m1=10.0.0.1';
	}
	if (!MEMBER_NAME.test(name) || RESERVED_NAMES.includes(name.toLowerCase())) {
		return `the name must have at most 64 letters, digits, ".", "-" and "_", start with a letter or digit, and be none of ${RESERVED_NAMES.join(', ')}`;
	}
	const url = `https://${urlHost(host)}:1`;
	if (!isNetworkUrl(url)) {
		return 'the host must be an IP address or a host name, without a scheme or a port';
	}
	if (!URL.canParse(url) || new URL(url).hostname !== urlHost(host)) {
		return 'the host name must not end in a number, because quorate ctl and browsers cannot connect to it';
	}
	if (host === '0.0.0.0' || host === '::') {
		return 'the host must be an address at which the other machines reach this member';
	}
	// A member's certificate has only this address, which must be the source of its connections to all others.
	const otherFamily = earlier.find((other) => isIP(host) !== 0 && isIP(other.host) !== 0 && isIP(other.host) !== isIP(host));
	if (otherFamily !== undefined) {
		return `the addresses must be all IPv4 or all IPv6, but ${otherFamily.argument} is also listed`;
	}
	const same = earlier.find((other) => other.name.toLowerCase() === name.toLowerCase() || other.host === host);
	return same === undefined ? null : `each member needs its own name and host, but ${same.argument} is also listed`;
}

function problemOfFlags(flags: FlagValues): string | null {
	const broken = (name: string, rule: string): string => `--${name}: ${JSON.stringify(flags.text(name))} ${rule}`;
	const [configDir, dataDir, target] = [flags.text('config-dir'), flags.text('data-dir'), flags.text('backup-target')];
	const ports = PORT_FLAGS.map((name) => flags.integer(name));
	if (new Set(ports).size < ports.length) {
		return `${PORT_FLAGS.map((name, i) => `--${name} ${ports[i]}`).join(', ')}: the ports must differ`;
	}
	if (flags.text('dir') === '') {
		return broken('dir', 'must name a new folder');
	}
	if (configDir !== IN_PLACE && (!isAbsolute(configDir) || normalize(configDir) === '/' || /\p{Cc}/u.test(configDir))) {
		return broken('config-dir', `must be the absolute path of a folder of its own, or ${IN_PLACE}`);
	}
	if (configDir !== IN_PLACE && dataDir !== '' && !isAbsolute(dataDir)) {
		return broken('data-dir', `must be an absolute path, unless --config-dir is ${IN_PLACE}`);
	}
	if (flags.isGiven('backup-target') && !isAbsolute(target) && !target.startsWith('s3:')) {
		return broken('backup-target', 'must be the absolute path of a directory that all members share, or s3://BUCKET/FOLDER');
	}
	return null;
}
