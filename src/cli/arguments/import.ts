/** The command line of `quorate import`: the file, its own flags, and those of the server's that say what cluster the member founds. Pure. */

import type { Moment } from '../../backups/moments/catalogue.ts';
import { EXIT_CODES } from '../../base/exit-codes.ts';
import type { Config } from '../../config/config.ts';
import { loadConfig } from '../../config/load.ts';
import type { BackupPlace } from '../../config/settings/backups.ts';
import { MOMENT_FLAGS, readMoment } from '../moment.ts';

export type ImportArguments =
	| { readonly kind: 'help'; readonly text: string }
	| { readonly kind: 'error'; readonly exitCode: number; readonly line: string }
	| {
			readonly kind: 'import';
			/** With config.backups the name of a backup in that place. */
			readonly file: string;
			readonly skipHashCheck: boolean;
			readonly withoutAuth: boolean;
			/** The revision begins so much higher, and all before it is compacted; 0: it goes on where the file's ends. */
			readonly bumpRevision: number;
			readonly config: Config;
	  }
	| {
			readonly kind: 'import_moment';
			/** Null: none was named. */
			readonly moment: Moment | null;
			readonly withoutAuth: boolean;
			readonly bumpRevision: number;
			readonly place: BackupPlace;
			readonly config: Config;
	  };

/** Beyond it numbers are not whole any more, and revisions are stored in six bytes. */
export const BUMP_MAX = 2 ** 47;
/** Of the server's. */
const SHARED = ['name', 'data-dir', 'initial-cluster', 'initial-cluster-token', 'initial-advertise-peer-urls'];
const OF_PLACES = ['backup-target', 'backup-key-file', 'backup-s3-endpoint', 'backup-s3-region', 'backup-s3-credentials-file'];
/** A shorter name, for where all else is read from there. */
const FROM = { from: 'backup-target' } as const;
const OWN = { skipHashCheck: 'skip-hash-check', withoutAuth: 'without-auth', markCompacted: 'mark-compacted' };
const BUMP = 'bump-revision';
const WITH_VALUE: readonly string[] = [BUMP, ...Object.values(MOMENT_FLAGS)];

export const IMPORT_HELP = `Usage: quorate import FILE [flags]
       quorate import --from PLACE --at TIME | --at-revision REVISION [flags]

Creates the data directory of a new cluster from a snapshot (etcdctl snapshot save), or from the log
that a cluster has kept beside its backups (--backup-log-interval). Run it once for each founding
member, with the same file or moment and the same --initial-cluster. Then start the members with the
same flags.

Imported are keys with their revisions and history, leases with their full time to live,
users and roles, with authentication on if it was on, and v2 keys if quorate has written the file.
Not imported are the members and alarms of the old cluster. Leases of a moment have the time that they
had left.

  --from ''
        Where the log is kept: another name of --backup-target.
  --at ''
        The time to go back to, with its zone: 2026-12-24T03:00:00Z.
  --at-revision 0
        The revision to go back to: the state right after it was written.

  --data-dir '<name>.quorate'
        The directory to create. It must not contain data.
  --name 'default'
        Name of this member, as in --initial-cluster.
  --initial-cluster '<name>=<initial-advertise-peer-urls>'
        All founding members, in the form that the server takes.
  --initial-cluster-token 'etcd-cluster'
        The value that the server gets.
  --initial-advertise-peer-urls 'http://localhost:2380'
        The value that the server gets.
  --backup-target ''
        Take the file from there: FILE is then a part of the name of a backup, or latest. The other
        --backup- flags that say where backups are have the values that the server gets.
  --skip-hash-check
        Accept a file with a wrong SHA-256 or none at its end, such as a database file copied from
        the data directory of etcd.
  --without-auth
        Leave out users and roles, and turn authentication off. Anybody can then read the imported keys.
  --bump-revision 0
        Start this many revisions after the last one of the file. Clients that saw newer revisions than
        the file has then see none twice (Kubernetes: 1000000000). Needs --mark-compacted.
  --mark-compacted
        Compact all earlier revisions, so that watches on them end and restart. Needs --bump-revision.
`;

interface Words {
	readonly files: readonly string[];
	readonly own: ReadonlySet<string>;
	/** Of the own flags that have one. */
	readonly values: ReadonlyMap<string, string>;
	readonly rest: readonly string[];
	/** A flag that an import does not take, or null. */
	readonly stranger: string | null;
}

export function readImportArguments(argv: readonly string[]): ImportArguments {
	const { files, own, values, rest, stranger } = sortWords(argv);
	if (own.has('help') || own.has('h')) {
		return { kind: 'help', text: IMPORT_HELP };
	}
	if (stranger !== null) {
		return badFlag(`--${stranger} is no flag of import: see quorate import --help`);
	}
	const bump = values.get(BUMP) ?? null;
	const bumpRevision = Number(bump ?? 0);
	if (bump !== null && !(/^\d+$/.test(bump) && bumpRevision <= BUMP_MAX)) {
		return badFlag(`--${BUMP}=${bump}: must be a whole number from 0 to ${BUMP_MAX}`);
	}
	if (bumpRevision > 0 !== own.has(OWN.markCompacted)) {
		return badFlag(`--${BUMP} (above 0) and --${OWN.markCompacted} need each other`);
	}
	const moment = readMoment(values);
	if (typeof moment === 'string') {
		return badFlag(moment);
	}
	// The environment is the server's, and this is not the server.
	const loaded = loadConfig(rest, {}, () => ({ ok: false, problem: 'an import reads no configuration file' }));
	if (loaded.kind !== 'serve') {
		return loaded.kind === 'error' ? loaded : { kind: 'help', text: IMPORT_HELP };
	}
	const { config } = loaded;
	const shared = { withoutAuth: own.has(OWN.withoutAuth), bumpRevision, config };
	const [file] = files;
	if (moment !== null || (file === undefined && config.backups !== null)) {
		if (config.backups === null || file !== undefined || own.has(OWN.skipHashCheck)) {
			return badFlag(`a moment needs --from, and takes neither a file nor --${OWN.skipHashCheck}`);
		}
		return { kind: 'import_moment', moment, place: config.backups, ...shared };
	}
	if (file === undefined || files.length > 1) {
		return badFlag(`import needs one file, and got ${files.length}: see quorate import --help`);
	}
	return { kind: 'import', file, skipHashCheck: own.has(OWN.skipHashCheck), ...shared };
}

/** By the rules of Go's flags, but that the file may stand anywhere. */
function sortWords(argv: readonly string[]): Words {
	const files: string[] = [];
	const own = new Set<string>();
	const rest: string[] = [];
	const values = new Map<string, string>();
	let stranger: string | null = null;
	for (let i = 0; i < argv.length; i++) {
		const word = argv[i] as string;
		const [, name = '', value] = /^--?([a-z][a-z0-9-]*)(?:=([\s\S]*))?$/.exec(word) ?? [];
		if (name === '') {
			files.push(word);
		} else if (SHARED.includes(name) || OF_PLACES.includes(name) || Object.hasOwn(FROM, name)) {
			rest.push(Object.hasOwn(FROM, name) ? word.replace(/from/, FROM.from) : word);
			if (value === undefined && i + 1 < argv.length) {
				i++;
				rest.push(argv[i] as string);
			}
		} else if (WITH_VALUE.includes(name)) {
			i += value === undefined ? 1 : 0;
			values.set(name, value ?? argv[i] ?? '');
		} else if (name === 'help' || name === 'h' || Object.values(OWN).includes(name)) {
			if (value !== 'false') {
				own.add(name);
			}
		} else {
			stranger ??= name;
		}
	}
	return { files, own, values, rest, stranger };
}

function badFlag(line: string): ImportArguments {
	return { kind: 'error', exitCode: EXIT_CODES.bad_flag, line: `quorate: ${line}` };
}
