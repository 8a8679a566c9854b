/** Renders a command's help in etcdctl's layout. */
import { wrap } from '../text/wrap.ts';
import { type Command, GROUPS, type Group } from './command-tree.ts';
import type { Flag } from './flag.ts';

const NAME_CHARACTERS = 12;

/** `path` is the chain of commands from the root to the command being described. */
export function helpOf(path: readonly Command[]): string {
	const command = path.at(-1);
	if (command === undefined) {
		return '';
	}
	const { long, short, examples, commands = [] } = command;
	const [root = command] = path;
	const hidden = root.hidesSharedFlags === true ? (root.sharedFlags ?? []) : [];
	const inherited = path.slice(0, -1).flatMap(({ sharedFlags = [] }) => sharedFlags);
	const own = [...(command.flags ?? []), ...(command.sharedFlags ?? [])].filter((flag) => !hidden.includes(flag));
	const parentFlags = inherited.filter((flag) => !hidden.includes(flag));
	const name = nameOf(path);
	const parts = [
		long ?? short,
		`Usage:\n  ${usageOf(path)}`,
		examples === undefined ? '' : `Examples:\n${indented(examples)}`,
		...(commands.some(({ group }) => group !== undefined)
			? groupsOf(commands)
			: [commands.length === 0 ? '' : `Available Commands:\n${listOf(commands)}`]),
		own.length === 0 ? '' : `Flags:\n${flagLines(own)}`,
		parentFlags.length === 0 ? '' : `Global Flags:\n${flagLines(parentFlags)}`,
		[
			...(commands.length === 0 ? [] : [`Use "${name} [command] --help" for more information about a command.`]),
			...(hidden.length > 0 ? [`Use "${root.name} options" for a list of global command-line options (applies to all commands).`] : []),
		].join('\n'),
	];
	return `${parts.filter((part) => part !== '').join('\n\n')}\n`.replaceAll('quorate ctl', root.name);
}

export function usageOf(path: readonly Command[]): string {
	const command = path.at(-1);
	return command?.load === undefined ? `${nameOf(path)} [command]` : `${nameOf(path)} ${command.usage ?? ''}`.trimEnd();
}

export function nameOf(path: readonly Command[]): string {
	return path.map(({ name }) => name).join(' ');
}

function groupsOf(commands: readonly Command[]): readonly string[] {
	return (Object.keys(GROUPS) as Group[]).map((group) => {
		const list = commands.filter((command) => command.group === group);
		return list.length === 0 ? '' : `${GROUPS[group]}\n${listOf(list)}`;
	});
}

function listOf(commands: readonly Command[]): string {
	const sorted = commands.toSorted((a, b) => (a.name < b.name ? -1 : 1));
	return sorted.map(({ name, short }) => `  ${name.padEnd(NAME_CHARACTERS)}${short}`).join('\n');
}

/** etcdctl does not wrap the descriptions, so `columns` is unlimited by default. */
export function flagLines(flags: readonly Flag[], columns = Number.POSITIVE_INFINITY): string {
	const sorted = flags.toSorted((a, b) => (a.name < b.name ? -1 : 1));
	const left = sorted.map(
		({ name, short, type }) => `  ${short === undefined ? '    ' : `-${short}, `}--${name}${type === 'bool' ? '' : ` ${type}`}`,
	);
	const width = Math.max(...left.map((text) => text.length)) + 3;
	const described = (flag: Flag): string => wrap(flag.help + defaultOf(flag), ' '.repeat(width), columns).trim();
	return sorted.map((flag, i) => (left[i] ?? '').padEnd(width) + described(flag)).join('\n');
}

function defaultOf({ type, default: value, shownDefault = value }: Flag): string {
	if (shownDefault === undefined || shownDefault === '') {
		return '';
	}
	return ` (default ${type === 'string' ? `"${shownDefault}"` : shownDefault})`;
}

function indented(text: string): string {
	return text.replace(/^(?=.)/gm, '  ');
}
