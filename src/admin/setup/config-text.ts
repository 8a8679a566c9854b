/** Renders a member's options as a short configuration file with comments. */
import { wrap } from '../../base/text/wrap.ts';
import { OPTION_NAMES, type OptionName, optionSpec } from '../../config/options/table.ts';

export type Options = Readonly<Partial<Record<OptionName, string>>>;

interface Section {
	readonly comment: string;
	readonly names: readonly OptionName[];
}

const COLUMNS = 100;
const HEADER =
	'The configuration of one member of a quorate cluster. quorate --help-all lists all options. To apply a change, see docs/how-to/cluster.md#change-the-configuration.';

const SECTIONS: readonly Section[] = [
	{ comment: 'This member.', names: ['name', 'data-dir'] },
	{ comment: 'Where it listens for clients, and where they reach it.', names: ['listen-client-urls', 'advertise-client-urls'] },
	{ comment: 'The same for the other members.', names: ['listen-peer-urls', 'initial-advertise-peer-urls'] },
	{ comment: 'The members at its first start. Later starts ignore this list.', names: ['initial-cluster', 'initial-cluster-state'] },
	{
		comment: 'Clients need a certificate from the CA. Its common name is the user name.',
		names: ['cert-file', 'key-file', 'client-cert-auth', 'trusted-ca-file', 'client-crl-file'],
	},
	{
		comment: 'Members need a certificate from the CA that lists the address from which they connect.',
		names: ['peer-cert-file', 'peer-key-file', 'peer-client-cert-auth', 'peer-trusted-ca-file', 'peer-crl-file'],
	},
	{ comment: 'How long old versions of keys are kept.', names: ['auto-compaction-mode', 'auto-compaction-retention'] },
	{
		comment: 'Scheduled backups, and the log archive for point-in-time recovery. Neither is readable without the key.',
		names: OPTION_NAMES.filter((name) => name.startsWith('backup-')),
	},
	{ comment: 'Serves only metrics and health checks. An http URL needs no certificate.', names: ['listen-metrics-urls'] },
];

/** An option that belongs to no section gets its help text as the comment. */
export function configText(options: Options): string {
	const others = OPTION_NAMES.filter((name) => !SECTIONS.some(({ names }) => names.includes(name)));
	const sections = [...SECTIONS, ...others.map((name) => ({ comment: optionSpec(name).help, names: [name] }))];
	const texts = sections.flatMap(({ comment, names }) => {
		const lines = names.flatMap((name) => (options[name] === undefined ? [] : `${name}: ${yamlValue(name, options[name])}\n`));
		return lines.length === 0 ? [] : wrap(comment, '# ', COLUMNS) + lines.join('');
	});
	return [wrap(HEADER, '# ', COLUMNS), ...texts].join('\n');
}

/** A JSON string is also valid YAML. */
function yamlValue(name: OptionName, text: string): string {
	const { type } = optionSpec(name);
	const isBare = (type === 'boolean' && /^(true|false)$/.test(text)) || (type === 'integer' && /^(0|[1-9]\d{0,14})$/.test(text));
	return isBare ? text : JSON.stringify(text);
}
