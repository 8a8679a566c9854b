/** Converts the output of `quorate --help-all` to the manual page quorate(1), in roff format. */
import type { Release } from './program.ts';

const ENDING = `.SH FILES
.TP
.I /etc/default/quorate
The environment variables and flags of the systemd service.
.TP
.I /var/lib/quorate
The data directory of the systemd service.
.TP
.I /usr/share/doc/quorate/quorate.yml
A configuration file that lists all options with their defaults.
.TP
.I /usr/share/doc/quorate/docs
The manual, which messages refer to as docs/.
`;

export function manualPageOf(help: string, { version, description, seconds }: Pick<Release, 'version' | 'description' | 'seconds'>): string {
	const [usage = '', ...blocks] = help.trimEnd().split('\n\n');
	const firstGroup = blocks.findIndex((block) => /^\S.*:\n {2}-/.test(block));
	if (!usage.startsWith('Usage: ') || firstGroup === -1) {
		throw new Error(`the help has no usage or no options:\n${help}`);
	}
	return [
		`.TH QUORATE 1 ${new Date(seconds * 1_000).toISOString().slice(0, 10)} "quorate ${version}" "User Commands"`,
		// Hyphenation and justification would break up the names of flags.
		'.nh\n.ad l',
		`.SH NAME\nquorate \\- ${description.replace(/\.$/, '')}`,
		'.SH SYNOPSIS',
		...synopsisOf(usage),
		'.SH DESCRIPTION',
		blocks.slice(0, firstGroup).map(escapeText).join('\n.PP\n'),
		'.SH OPTIONS',
		...blocks.slice(firstGroup).flatMap((block) => block.split('\n').map(optionLine)),
		ENDING,
	].join('\n');
}

/** Each command is followed by a summary in parentheses, on the same line or on the next. */
function synopsisOf(usage: string): readonly string[] {
	const commands = usage.replace('Usage:', '').split(/\n(?= +quorate )/);
	return commands.map((command) => {
		const [, form = command, summary] = /^(.*?)\s+\((.*)\)$/s.exec(command) ?? [];
		return `.TP\n\\fB${escapeText(form.trim())}\\fR\n${escapeText(summary?.replace(/\s+/g, ' ') ?? 'run a member')}`;
	});
}

/** A line is the title of a group, a flag with its default and its variable, or a part of the flag's description. */
function optionLine(line: string): string {
	const [, flag, rest = ''] = /^ {2}(-\S+)(.*)$/.exec(line) ?? [];
	if (flag !== undefined) {
		return `.TP\n\\fB${escapeText(flag)}\\fR${escapeText(rest.replace(/ +/g, ' '))}`;
	}
	return /^\S.*:$/.test(line) ? `.SS ${escapeText(line.slice(0, -1))}` : escapeText(line.trim());
}

/** A line that starts with a period would be a roff request. Hyphens and quotes are escaped so that they can be copied into a shell. */
function escapeText(text: string): string {
	return text.replaceAll('\\', '\\e').replaceAll('-', '\\-').replaceAll("'", '\\(aq').replace(/^\./gm, '\\&.');
}
