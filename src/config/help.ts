/** The text of --help, from the option table. */
import { showDuration } from './duration.ts';
import { GROUPS, type Group } from './option-spec.ts';
import { environmentName, OPTION_NAMES, type OptionName, optionSpec, shownDefault } from './options.ts';

const COLUMNS = 100;
const INDENT = '        ';

export function helpText(): string {
	const groups = (Object.keys(GROUPS) as Group[]).map(groupText);
	return `Usage: quorate [flags]
       quorate ctl COMMAND [flags]      (the commands of etcdctl: see quorate ctl --help)
       quorate import FILE [flags]      (an etcd snapshot: see quorate import --help)
       quorate recover DIR...           (after the loss of a majority: see quorate recover --help)
       quorate config check [FILE]      (the settings in force, and where each comes from)
       quorate member add | replace     (new machines: see quorate member --help)
       quorate backup status | now | list | verify | get
                                        (backups that the cluster makes: see quorate backup --help)
       quorate du [PREFIX]              (how much is below each prefix: see quorate du --help)
       quorate tenant set | list | status | remove
                                        (limits for clients: see quorate tenant --help)
       quorate mirror DESTINATION       (another cluster follows: see quorate mirror --help)
       quorate doctor [flags]           (what is wrong, and what to do: see quorate doctor --help)
       quorate upgrade --check          (what this version would do: see quorate upgrade --help)
       quorate grpc-proxy start [flags] (for thousands of watchers: see quorate grpc-proxy --help)
       quorate gateway start [flags]    (one address for all members: see quorate gateway --help)
       quorate pki init | issue | renew | revoke
                                        (certificates: see quorate pki --help)
       quorate check latency [flags]    (network and disk: see quorate check latency --help)
       quorate test-cluster [-- COMMAND]
                                        (a cluster for tests: see quorate test-cluster --help)

Runs one member of a quorate cluster. Without flags, it is a cluster of one with clients on port
2379 and data in default.quorate. Each flag is also an environment variable (shown in brackets) and
a key of the configuration file. Flags and variables are those of etcd. Flags of etcd that quorate
does not have are ignored with a line in the log, or refused if that would not be safe.

${groups.join('\n')}`;
}

function groupText(group: Group): string {
	const names = OPTION_NAMES.filter((name) => optionSpec(name).group === group);
	return `${GROUPS[group]}:\n${names.map(optionText).join('')}`;
}

function optionText(name: OptionName): string {
	const spec = optionSpec(name);
	const head = spec.flagOnly === true ? `  --${name}` : `  --${name} ${quote(shownDefault(name))}   [${environmentName(name)}]`;
	return `${head}\n${wrap(`${spec.help}${rangeText(name)}`, INDENT, COLUMNS)}`;
}

function quote(text: string): string {
	return text.startsWith('<') ? text : `'${text}'`;
}

/** " From 1 to 64 lanes." or " One of ..."; empty where the type or the text says it all. */
export function rangeText(name: OptionName): string {
	const spec = optionSpec(name);
	switch (spec.type) {
		case 'integer':
			return spec.min < 0 ? '' : ` From ${spec.min} to ${spec.max} ${spec.unit}.`;
		case 'duration':
			return ` From ${showDuration(spec.min)} to ${showDuration(spec.max)}.`;
		case 'choice':
			return ` One of ${spec.choices.filter((choice) => choice !== '').join(', ')}.`;
		default:
			return '';
	}
}

/** Lines of at most so many columns, each indented and ended. */
export function wrap(text: string, indent: string, columns: number): string {
	let line = indent;
	let out = '';
	for (const word of text.split(' ')) {
		if (line.length > indent.length && line.length + 1 + word.length > columns) {
			out += `${line}\n`;
			line = indent;
		}
		line += line.length > indent.length ? ` ${word}` : word;
	}
	return `${out}${line}\n`;
}
