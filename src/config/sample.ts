/** Generates config/default.yml, which lists every option with its default and help. Run `npm run fix` to update that file. */

import { wrap } from '../base/text/wrap.ts';
import { rangeText } from './help.ts';
import { GROUPS, type OptionName, optionSpec, shownDefault } from './options/table.ts';
import { TIMEOUT_OPTIONS } from './tuning-profile.ts';

const COLUMNS = 120;
/** Listing these with their defaults would change the default of --tuning, or override that change. */
const TUNING_OPTIONS: readonly OptionName[] = ['tuning', ...TIMEOUT_OPTIONS];

export function sampleText(): string {
	const groups = GROUPS.map(groupText);
	return `# Every option of quorate with its default. Edit a copy, because npm run fix generates this file.
# Usage: quorate --config-file FILE. All other flags and environment variables are then ignored.
${groups.join('')}`;
}

function groupText(group: (typeof GROUPS)[number]): string {
	const names = group.names.filter((name) => optionSpec(name).flagOnly !== true);
	return names.length === 0 ? '' : `\n# ---- ${group.title} ----\n${names.map(optionText).join('')}`;
}

/** A default that depends on another option is shown commented out. */
function optionText(name: OptionName): string {
	const spec = optionSpec(name);
	const value = spec.type === 'integer' || spec.type === 'boolean' ? String(spec.default) : JSON.stringify(shownDefault(name));
	const isComputed = shownDefault(name).startsWith('<') || TUNING_OPTIONS.includes(name);
	return `\n${wrap(`${spec.help}${rangeText(name)}`, '# ', COLUMNS)}${isComputed ? '# ' : ''}${name}: ${value}\n`;
}
