/** The command line of `quorate recover`. Pure. */
import { type CommandSpec, type Help, readCommandLine, type UsageError, usageError } from './command-line.ts';
import { BUMP_MAX } from './import.ts';

export type RecoverArguments =
	| Help
	| UsageError
	| {
			readonly kind: 'recover';
			readonly directories: readonly string[];
			/** Null: new directories take the places of the old ones. */
			readonly into: string | null;
			/** Null: as the loss demands. */
			readonly bumpRevision: number | null;
			/** Nobody is asked. */
			readonly yes: boolean;
			readonly json: boolean;
	  };

const DIRECTORIES_MAX = 100;

const RECOVER: CommandSpec = {
	name: 'recover',
	about: `Usage: quorate recover DIR... [flags]

For a cluster that has lost most of its members for good. DIR are the data directories that are left,
or copies of them. Their members must be stopped.

The command shows which member has the most, up to which revision its data are complete, and what may
be lost. Then it asks. The best member becomes a cluster of one, the others become learners of it.
The old directories are kept.`,
	flags: [
		{
			name: 'into',
			type: 'string',
			help: 'Make the new directories in this one, as NAME of each member, and leave the old ones where they are. By default they take the places of the old ones, which get the suffix .before-recovery.',
		},
		{
			name: 'bump-revision',
			type: 'uint',
			range: [0, BUMP_MAX],
			shownDefault: '1000000000',
			help: 'Continue this many revisions higher, and compact the revisions before. Clients that saw lost writes then notice it: their watches end and restart. The default is 0 if nothing is lost.',
		},
		{ name: 'yes', short: 'y', type: 'bool', help: 'Do not ask.' },
		{ name: 'json', type: 'bool', help: 'Print the result as JSON. Nothing is made without --yes.' },
	],
};

/** argv: what comes after `recover`. */
export function readRecoverArguments(argv: readonly string[]): RecoverArguments {
	const read = readCommandLine(RECOVER, argv);
	if (read.kind !== 'run') {
		return read;
	}
	const { flags, args: directories } = read;
	if (flags.isGiven('into') && flags.text('into') === '') {
		return usageError(RECOVER, '--into: needs a directory');
	}
	if (directories.length === 0 || directories.length > DIRECTORIES_MAX || directories.includes('')) {
		const count = directories.filter((each) => each !== '').length;
		return usageError(RECOVER, `recover needs 1 to ${DIRECTORIES_MAX} data directories, and got ${count}`);
	}
	return {
		kind: 'recover',
		directories,
		into: flags.text('into') || null,
		bumpRevision: flags.isGiven('bump-revision') ? Number(flags.integer('bump-revision')) : null,
		yes: flags.isOn('yes'),
		json: flags.isOn('json'),
	};
}
