/** Parses the command line of `quorate trial`. */
import { resolve } from 'node:path';
import { SOURCE_FLAGS } from '../../admin/ctl/migrate/commands.ts';
import { type CommandSpec, type Help, readCommandLine, type UsageError, usageError } from '../../base/arguments/command-line.ts';
import type { FlagValues } from '../../base/arguments/flag-values.ts';
import { MILLISECONDS_PER_DAY } from '../../base/duration.ts';

export interface TrialArguments {
	readonly kind: 'trial';
	/** Holds the --source-* flags. */
	readonly flags: FlagValues;
	/** The snapshot file, or null if the source is a running cluster. Like `directory`, this is an absolute path. */
	readonly file: string | null;
	readonly directory: string;
	readonly milliseconds: number;
	readonly placement: string;
	/** etcd's own flags. Empty if they were not given. */
	readonly etcdFlags: readonly string[];
	readonly isJson: boolean;
}

const PLACEMENTS = ['auto', 'own', 'single'];
const MILLISECONDS_MIN = 1_000;

export const TRIAL: CommandSpec = {
	name: 'trial',
	long: `Usage: quorate trial --source URL[,URL...] [flags] [-- ETCD_FLAGS]
       quorate trial SNAPSHOT_FILE [flags] [-- ETCD_FLAGS]

Shows whether quorate would work for an etcd cluster. It copies the data into a temporary member,
replays etcd's live writes, and verifies the copy. It reports what would block a migration, and
whether the cluster would gain anything.

It only reads from etcd. The copy opens no TCP port, and is removed at the end.
To check etcd's configuration and certificates too, append its flags or --config-file FILE after --.
FILE is etcd's YAML file, an environment file or kubeadm's manifest. A problem in exported ETCD_*
variables is a warning.

Exit codes: 0 no problem found, 1 the trial could not finish, 2 bad arguments,
3 the report lists a problem, 128 + N interrupted by signal N.`,
	flags: [
		...SOURCE_FLAGS,
		{ name: 'duration', type: 'duration', default: '1m', help: 'how long to replay live writes after the copy has caught up, from 1s to 24h' },
		{ name: 'dir', type: 'string', default: '.', help: 'an existing directory on the disk to measure, in which the copy is created' },
		{ name: 'placement', type: 'string', default: 'auto', help: `the threads of the temporary member: ${PLACEMENTS.join(', ')}` },
		{ name: 'json', type: 'bool', help: 'print the report as JSON' },
	],
};

/** `argv` holds the arguments after `trial`. */
export function readTrialArguments(argv: readonly string[]): TrialArguments | Help | UsageError {
	const read = readCommandLine(TRIAL, argv);
	if (read.kind !== 'run') {
		return read;
	}
	const { flags, args, argsBeforeDashes } = read;
	const files = args.slice(0, argsBeforeDashes ?? args.length);
	const etcdFlags = args.slice(files.length);
	const problem = problemOf(flags, files, etcdFlags);
	if (problem !== null) {
		return usageError(TRIAL, problem);
	}
	return {
		kind: 'trial',
		flags,
		file: files[0] === undefined ? null : resolve(files[0]),
		directory: resolve(flags.text('dir')),
		milliseconds: flags.milliseconds('duration'),
		placement: flags.text('placement'),
		etcdFlags,
		isJson: flags.isOn('json'),
	};
}

/** The messages omit the arguments, because one may be a misplaced password. */
function problemOf(flags: FlagValues, files: readonly string[], etcdFlags: readonly string[]): string | null {
	if (files.length !== (flags.isGiven('source') ? 0 : 1) || /^https?:\/\//.test(files[0] ?? '')) {
		return "trial requires either --source with etcd's client URLs, or one snapshot file";
	}
	const liveFlag = [...SOURCE_FLAGS.map(({ name }) => name), 'duration'].find((name) => flags.isGiven(name));
	if (files.length > 0 && liveFlag !== undefined) {
		return `--${liveFlag} requires --source instead of a snapshot file`;
	}
	const milliseconds = flags.milliseconds('duration');
	if (milliseconds < MILLISECONDS_MIN || milliseconds > MILLISECONDS_PER_DAY) {
		return `--duration: ${milliseconds}ms must be from 1s to 24h`;
	}
	if (!PLACEMENTS.includes(flags.text('placement'))) {
		return `--placement: ${JSON.stringify(flags.text('placement'))} must be one of ${PLACEMENTS.join(', ')}`;
	}
	return etcdFlags[0]?.startsWith('-') === false ? "the arguments after -- must be etcd's flags, such as --config-file FILE" : null;
}
