/** The process entry point of `etcdutl`: the command tree, and etcdutl's exit codes. Unlike etcdctl, it reads no environment variables. */
import { type Command, type Context, EXIT, Failure, type Flag, type Run } from '../../admin/ctl/command.ts';
import { Input } from '../../admin/ctl/input.ts';
import { RESTORE_FLAGS } from '../../admin/ctl/maintenance/flags.ts';
import { Output } from '../../admin/ctl/output.ts';
import { help, version } from '../../admin/ctl/utility/help.ts';
import { helpOf, nameOf } from '../../base/arguments/help.ts';
import { parse, subcommandSuggestion } from '../../base/arguments/parse-command.ts';
import { reasonOf } from '../../base/reason.ts';
import { writeLine } from '../../daemon/fatal-exit.ts';
import { programArguments } from '../../daemon/program-name.ts';
import { useNativeChecksums } from '../../storage/fs/crc32.ts';
import { setUpProcess } from '../process-setup.ts';
import { markFinished } from '../unfinished.ts';
import { defrag } from './defrag.ts';
import { hashKv } from './hash-kv.ts';
import { restore, status } from './snapshot.ts';

/** The exit code that a shell reports for SIGPIPE. */
const PIPE_CLOSED = 141;
const FILE = '<filename>';
const WAL_FLAGS: readonly Flag[] = [
	{ name: 'committed-only', type: 'bool', help: "omit the last entries of a data directory's WAL if they are not known to be committed" },
	{ name: 'skip-wal', type: 'bool', help: 'read only the store of a data directory, without the last writes in its WAL' },
];

/** etcdutl's other commands, with the reason why quorate lacks each. */
const REFUSED: ReadonlyMap<string, string> = new Map([
	['backup', 'it copies the v2 store of etcd 3.5; use etcdctl snapshot save'],
	['bbolt', "quorate's store is not a bbolt file; use the bbolt program on a snapshot"],
	['check', 'it checks the v2 store of etcd 3.5; use quorate doctor'],
	['completion', 'only etcdctl has shell completion'],
	['iterate-bucket', "quorate's store is not a bbolt file; use the bbolt program on a snapshot"],
	['list-bucket', "quorate's store is not a bbolt file; use the bbolt program on a snapshot"],
	['migrate', "quorate's store has no etcd schema version; to move data to etcd, restore a snapshot with etcd's own etcdutl"],
]);

const ROOT: Command = {
	name: 'etcdutl',
	short: "Works on snapshot files and on the data directories of stopped members. This is quorate's implementation of etcdutl.",
	sharedFlags: [
		{ name: 'timeout', type: 'duration', default: '10s', help: 'time to wait for a data directory that is in use; 0 waits indefinitely' },
		{ name: 'write-out', short: 'w', type: 'string', default: 'simple', help: 'output format: fields, json, simple or table' },
	],
	commands: [
		{
			name: 'defrag',
			usage: '--data-dir <directory>',
			short: 'Shrinks the store file of a stopped member',
			flags: [{ name: 'data-dir', type: 'string', help: 'the data directory (required)' }],
			load: loaded(defrag),
		},
		{
			name: 'hashkv',
			usage: FILE,
			short: 'Prints the KV history hash of a snapshot file or a data directory',
			flags: [{ name: 'rev', type: 'int', help: 'maximum revision to hash (default: the latest revision)' }, ...WAL_FLAGS],
			load: loaded(hashKv),
		},
		{ name: 'help', usage: '[command]', short: 'Prints the help of a command', load: loaded(help) },
		{
			name: 'snapshot',
			short: 'Inspects and restores snapshots',
			commands: [
				{
					name: 'restore',
					usage: `${FILE} [options]`,
					short: 'Restores a snapshot into a new quorate data directory',
					flags: [...RESTORE_FLAGS.filter(({ name }) => name !== 'timeout'), ...WAL_FLAGS],
					load: loaded(restore),
				},
				{ name: 'status', usage: FILE, short: 'Shows the hash, revision and size of a snapshot', flags: WAL_FLAGS, load: loaded(status) },
			],
		},
		{ name: 'version', short: 'Prints the version of etcdutl', load: loaded(version) },
	],
};

function loaded(run: Run): () => Promise<Run> {
	return async () => run;
}

async function perform(argv: readonly string[], out: Output): Promise<void> {
	const parsed = parse(ROOT, argv);
	if (parsed.kind === 'error') {
		const refused = parsed.path.length === 1 ? argv.find((arg) => REFUSED.has(arg)) : undefined;
		const usage = `${parsed.problem}\nRun '${nameOf(parsed.path)} --help' for usage.`;
		throw new Failure(EXIT.error, refused === undefined ? usage : `quorate does not support etcdutl ${refused}: ${REFUSED.get(refused)}`);
	}
	const { kind, path, args, argsBeforeDashes, flags } = parsed;
	const load = path.at(-1)?.load;
	if (kind === 'help' && args.length > 0 && !flags.isOn('help')) {
		// A script that calls `etcdutl snapshot save` must not conclude that it has a backup.
		throw new Failure(EXIT.error, `unknown command "${args[0]}" for "${nameOf(path)}"${subcommandSuggestion(path, args[0] ?? '')}`);
	}
	if (kind === 'help' || load === undefined) {
		out.write(helpOf(path));
		return;
	}
	for (const warning of flags.warnings()) {
		writeLine(`Warning: ${warning}`);
	}
	useNativeChecksums();
	const context: Context = {
		args,
		argsBeforeDashes,
		flags,
		root: ROOT,
		env: {},
		input: new Input(process),
		out,
		warn: writeLine,
		get session(): never {
			throw new TypeError('etcdutl does not connect to a cluster');
		},
	};
	await (await load())(context);
}

async function main(): Promise<void> {
	setUpProcess();
	process.stdout.on('error', () => process.exit(PIPE_CLOSED));
	const out = new Output(process.stdout);
	try {
		await perform(programArguments(), out);
	} catch (error) {
		out.flush();
		writeLine(`Error: ${reasonOf(error)}`);
		process.exitCode = error instanceof Failure ? error.exitCode : EXIT.error;
	}
	await out.end();
	markFinished();
}

void main();
