/**
 * Parses a file of NAME=value lines, such as Debian's /etc/default/etcd or Kubespray's /etc/etcd.env. It accepts the syntax of both systemd and the
 * shell, but runs no command. Node's util.parseEnv would cut a value at any #, and skip a malformed line without an error.
 */
import { orNull } from '../../base/reason.ts';
import type { Environment } from '../read-environment.ts';
import { badConfig, good, type Result } from '../setting.ts';
import { isOptionVariable, type LaunchFile, VALUE_CHARACTERS_MAX } from './invocation.ts';

/** Debian's unit and init script pass this variable to etcd as flags. */
const FLAGS_VARIABLE = 'DAEMON_ARGS';
/** A blank line, a comment, a section title, `set -a`, or an export without a value. */
const IGNORED = /^[ \t]*(?:(?:[#;].*|\[[\w -]+\][ \t]*|set [-+].*|export [\w \t]+))?(?:\n|$)/;
const NAME = /^[ \t]*(?:export[ \t]+)?([A-Za-z_]\w*)[ \t]*=/;
/** Text in single quotes, text in double quotes, or one unquoted character. A # starts a comment only after a blank. */
const PART = String.raw`'[^']*'|"(?:\\[^]|[^"\\])*"|\\[^]|[^'"\\\n#]|(?<![ \t])#`;
/** A shell would start another variable here, whereas systemd would continue the value. */
const NEXT_NAME = String.raw`[ \t;](?:\\\n)?[A-Z_][A-Z\d_]*=`;
const VALUE = new RegExp(`^((?:(?!${NEXT_NAME})(?:${PART}))*)(?:(?<=[ \t])#.*)?(?:\n|$)`);
/** A shell removes the quotes inside an unquoted value, and systemd keeps them. A value with a reference is meant for a shell. */
const INNER_QUOTES = /^[^'"$]+['"][^$]*$/;

export function isEnvironmentFile(text: string): boolean {
	return /^(?:export )?ETCD_\w+=/m.test(text) || NAME.test(text.split('\n').find((line) => !IGNORED.test(line)) ?? '');
}

/** Returns only the file's own variables, whose values may refer to inherited ones. The messages omit the values, because one may be a password. */
export function readEnvironmentFile(text: string, inherited: Environment): Result<LaunchFile> {
	const variables = new Map(Object.entries(inherited));
	variables.delete(FLAGS_VARIABLE);
	const ambiguous: string[] = [];
	/** The value of each of the file's variables, or its source text if the value is unknown. */
	const assigned = new Map<string, string>();
	for (let at = 0; at < text.length;) {
		const refuse = (problem: string): Result<never> => badConfig(`line ${text.slice(0, at).split('\n').length}: ${problem}`);
		const ignored = IGNORED.exec(text.slice(at));
		if (ignored !== null) {
			at += ignored[0].length;
			continue;
		}
		const [head = '', name = ''] = NAME.exec(text.slice(at)) ?? [];
		const found = name === '' ? null : VALUE.exec(text.slice(at + head.length));
		if (found === null) {
			return refuse('must be NAME=value, with matching quotes and one variable per line');
		}
		const raw = (found[1] ?? '').trim();
		const mayBeForSystemd = !/^\s*export\s/.test(head);
		// Unquoted JSON is meant for systemd, because a shell would not leave it valid.
		const isJson = mayBeForSystemd && raw.startsWith('{') && orNull(() => JSON.parse(raw)) !== null;
		const value = isJson ? raw : evaluate(raw, variables);
		// The quotes of any variable matter if they span lines, which may set options.
		if (mayBeForSystemd && !isJson && INNER_QUOTES.test(raw) && (isOptionVariable(name) || raw.includes('\n'))) {
			ambiguous.push(name);
		}
		if (value === null && (name === FLAGS_VARIABLE || isOptionVariable(name))) {
			return refuse(`${name} depends on a command or a variable that is unknown here: write its value in single quotes`);
		}
		variables.set(name, value ?? undefined);
		assigned.set(name, value ?? raw);
		at += head.length + found[0].length;
	}
	const flagsText = variables.get(FLAGS_VARIABLE) ?? '';
	return good({
		argv: (flagsText.match(/(?:'[^']*'|"[^"]*"|\S)+/g) ?? []).map((flag) => flag.replace(/(['"])(.*?)\1/gs, '$2')),
		environment: Object.fromEntries([...assigned.keys()].map((name) => [name, variables.get(name)])),
		unread: [...assigned]
			.filter(([, value]) => !flagsText.includes(value))
			.filter(holdsFlags)
			.map(([name]) => name),
		ambiguous,
	});
}

/** Flags in the middle of a value are those of a command, as in the script line `ETCD_NAME=a etcd --debug`. */
function holdsFlags([name, value]: readonly [string, string]): boolean {
	return /\s--?[a-z]/.test(value) || (!isOptionVariable(name) && /^['"\s]*-/.test(value));
}

/** Removes quotes and escapes, and replaces references to variables. Returns null if the value cannot be known. */
function evaluate(raw: string, variables: ReadonlyMap<string, string | undefined>): string | null {
	let value = '';
	let quote = '';
	for (let at = 0; at < raw.length;) {
		const [token = '', braced, bare] = (quote === "'" ? /^./s : /^(?:\$\{(\w+)\}|\$(\w+)|\$[({]|\\?.)/s).exec(raw.slice(at)) ?? [];
		at += token.length;
		let text: string | undefined = token;
		if (token === quote || (quote === '' && /^['"]/.test(token))) {
			quote = quote === '' ? token : '';
			text = '';
		} else if (quote !== "'" && /^(?:\$.|`)/.test(token)) {
			text = variables.get(braced ?? bare ?? '');
		} else if ((quote === '' ? /^\\./s : /^\\[\n"\\$`]/).test(token)) {
			text = token.slice(1).replace('\n', '');
		}
		if (text === undefined || value.length > VALUE_CHARACTERS_MAX) {
			return null;
		}
		value += text;
	}
	return value;
}
