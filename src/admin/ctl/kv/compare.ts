/** Parses a condition of `txn`, such as mod("key") > "0". */

import { INT_MAX, parseInteger } from '../../../base/arguments/flag-values.ts';
import { etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { longFromBigint } from '../../../protocol/etcdpb/long-id.ts';
import { EXIT, Failure } from '../command.ts';
import { parseId } from '../ids.ts';
import { unquoted } from '../quoted.ts';
import { rawBytes } from '../raw-text.ts';

const { CompareResult, CompareTarget } = pb.Compare;
const FORM = /^(\w+)\(("(?:[^"\\]|\\.)*"|`[^`]*`)\)\s*(=|!=|<|>)\s*("(?:[^"\\]|\\.)*"|`[^`]*`)$/;
const RESULTS: Readonly<Record<string, pb.Compare.CompareResult>> = {
	'=': CompareResult.EQUAL,
	'!=': CompareResult.NOT_EQUAL,
	'<': CompareResult.LESS,
	'>': CompareResult.GREATER,
};

export function parseCompare(line: string): pb.Compare.$Properties {
	const [, target = '', quotedKey = '', operator = '', quotedValue = ''] = FORM.exec(line) ?? [];
	const [key, value] = [unquoted(quotedKey), unquoted(quotedValue)];
	const result = RESULTS[operator];
	if (key === null || value === null || result === undefined) {
		throw malformed(line, 'expected the form mod("key") > "0", with =, !=, < or >');
	}
	const common = { key: rawBytes(key), result };
	switch (target) {
		case 'ver':
		case 'version':
			return { ...common, target: CompareTarget.VERSION, version: numberOf(value, line) };
		case 'c':
		case 'create':
			return { ...common, target: CompareTarget.CREATE, create_revision: numberOf(value, line) };
		case 'm':
		case 'mod':
			return { ...common, target: CompareTarget.MOD, mod_revision: numberOf(value, line) };
		case 'val':
		case 'value':
			return { ...common, target: CompareTarget.VALUE, value: rawBytes(value) };
		case 'lease':
			return { ...common, target: CompareTarget.LEASE, lease: parseId(value, { name: line, what: 'lease' }) };
		default:
			throw malformed(line, `unknown target ${target}: must be ver, create, mod, val or lease`);
	}
}

function numberOf(text: string, line: string) {
	const value = parseInteger(text, -INT_MAX - 1n, INT_MAX);
	if (value === null) {
		throw malformed(line, `"${text}" must be an integer`);
	}
	return longFromBigint(value);
}

function malformed(line: string, rule: string): Failure {
	return new Failure(EXIT.invalidInput, `malformed comparison: ${line} (${rule})`);
}
