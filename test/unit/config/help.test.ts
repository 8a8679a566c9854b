import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PKI_HELP } from '../../../src/cli/arguments/pki.ts';
import { COMMANDS } from '../../../src/cli/commands.ts';
import { helpText } from '../../../src/config/help.ts';
import { foreignOptionNames } from '../../../src/config/options/foreign.ts';
import { environmentName, GROUPS, isOptionName, OPTION_NAMES, optionSpec } from '../../../src/config/options/table.ts';
import { SHORT_NAMES } from '../../../src/daemon/program-name.ts';

test('config: help: every option and variable is listed, within 100 columns', () => {
	const text = helpText();
	for (const name of OPTION_NAMES) {
		assert.match(text, new RegExp(`^  --${name}\\b`, 'm'));
		assert.equal(text.includes(`[${environmentName(name)}]`), optionSpec(name).flagOnly !== true, name);
	}
	assert.deepEqual(
		text.split('\n').filter((line) => line.length > 100),
		[],
	);
});

test('config: help: the short help fits on two screens, and names the complete one', () => {
	const lines = helpText('quorate', { isComplete: false }).trimEnd().split('\n');
	assert.ok(lines.length <= 48 && lines.every((line) => line.length <= 100), lines.join('\n'));
	assert.match(lines.at(-1) ?? '', /--help-all/);
});

test('config: table: every default is within its range', () => {
	for (const name of OPTION_NAMES) {
		const spec = optionSpec(name);
		assert.ok(spec.type !== 'integer' || (spec.min <= spec.default && spec.default <= spec.max), name);
		assert.ok(spec.type !== 'choice' || spec.choices.includes(spec.default), name);
	}
});

test('config: table: no option is both supported and foreign, and no foreign option is listed twice', () => {
	const names = foreignOptionNames();
	assert.deepEqual(names.filter(isOptionName), []);
	assert.equal(new Set(names).size, names.length);
});

test('config: help: the usage lists every command, and every pki subcommand', () => {
	const usage = helpText().split('\n\n')[0] ?? '';
	const commands = [...COMMANDS.keys(), ...SHORT_NAMES];
	const verbs = [...PKI_HELP.matchAll(/quorate pki (\w+)/g)].map(([, verb]) => verb ?? '');
	assert.ok(verbs.length > 0);
	assert.deepEqual(
		[...commands.map((name) => `quorate ${name}`), ...verbs].filter((text) => !usage.includes(text)),
		[],
	);
});

test('config: table: every option is in exactly one group', () => {
	assert.deepEqual(
		GROUPS.flatMap(({ names }) => names),
		OPTION_NAMES,
	);
});

test('config: help: the --turn-* and --lane-* options are marked as advanced', () => {
	const advanced = helpText()
		.split('\n\n')
		.find((block) => block.startsWith('Advanced'));
	assert.deepEqual(
		advanced?.match(/(?<=^ {2}--)\S+/gm),
		OPTION_NAMES.filter((name) => /^(turn|lane)-/.test(name)),
	);
});
