/** Generates docs/reference/errors.md from the tables of exit codes, v3 errors and v2 errors. */
import { CODES, type CodeName, type CodeRow, GRPC } from '../../../src/base/error-codes.ts';
import { EXIT_CODE_HELP } from '../../../src/base/exit-code-help.ts';
import { EXIT_CODES, type FatalReason } from '../../../src/base/exit-codes.ts';
import { V2_ERRORS } from '../../../src/state/v2/errors.ts';
import { cell, code, generatedFrom, table } from './markdown.ts';

/** Codes that no client receives. */
const INTERNAL: ReadonlySet<CodeName> = new Set(['ok', 'credential_changed']);
const SUBJECTS: readonly (readonly [string, RegExp])[] = [
	['Overload, leadership and timeouts', /timed out|: (?:not|no) leader$|leader changed|too many requests|server stopped|stream stalled/],
	['Members', /member|learner|re-configuration|Peer URLs|unhealthy|downgrade|transferee/],
	['Users, roles and permissions', /user|role|auth|permission|password/],
	['Live migration from etcd', /migrat/],
	['Keys, leases and space', /./],
];

/** A remedy of this length or more is printed once, and later rows refer to it. */
const REMEDY_REPEATED_MAX = 200;

const INTRODUCTION = `# Errors and exit codes

## Exit codes

After a fatal error, a member writes one line with the reason to standard error and exits with one of these codes.
See [Recovery](../how-to/recovery.md) for the repair procedures.

`;
const SIGNALS = `
A second SIGINT or SIGTERM terminates a member immediately, with exit code 130 or 143. No data is lost, because the
member replays the WAL at startup.

## Errors of the v3 API

The error texts are identical to etcd's, because clients match on them. Any advice is in the status details, as a
\`google.rpc.LocalizedMessage\` (\`details\` in the JSON gateway), and \`quorate ctl\` prints it after the text.

The "Retry" column shows whether a request can be
[retried safely](guarantees.md#the-three-outcomes-of-a-write):

| Retry | Meaning |
|---|---|
| yes | The request had no effect. Retry it. |
| check first | The outcome is unknown: the request may have been applied, or may still be. Retry it only as a transaction that compares \`mod_revision\`. |
| never | The request was applied, and only its response is missing. |
| (empty) | The request had no effect, and will keep failing until the cause is fixed. |
`;

export function errorsPage(): string {
	const codes = Object.entries(EXIT_CODES) as [FatalReason, number][];
	const exits = codes.map(([reason, number]) => {
		const { meaning, remedy } = EXIT_CODE_HELP[reason];
		const first = codes.find(([other]) => EXIT_CODE_HELP[other].remedy === remedy)?.[1] ?? number;
		return [String(number), meaning, first === number || remedy.length < REMEDY_REPEATED_MAX ? remedy : `See exit code ${first}.`];
	});
	return [
		generatedFrom('the error code tables'),
		INTRODUCTION,
		table(['Code', 'Meaning', 'Remedy'], [['0', 'Stopped by SIGTERM or SIGINT, or run with `--help` or `--version`', ''], ...exits]),
		SIGNALS,
		...sections(),
		`
Texts marked with * exist only in quorate. The first two errors of a [live migration](../how-to/live-migration.md) are
followed by the reason. Until the cutover, the errors of writes come from etcd, which can apply a write and still
report \`database space exceeded\`.

## Errors of the v2 API

The response body contains the code in \`errorCode\` and the text in \`message\`.

${table(
	['Code', 'Text', 'HTTP status'],
	Object.values(V2_ERRORS).map((row) => [String(row.code), cell(row.message), String(row.status)]),
)}`,
	].join('');
}

function sections(): readonly string[] {
	const rows = new Map<string, CodeName[]>();
	for (const name of Object.keys(CODES) as CodeName[]) {
		if (!INTERNAL.has(name)) {
			rows.set(CODES[name].text, [...(rows.get(CODES[name].text) ?? []), name]);
		}
	}
	return SUBJECTS.map(([title], subject) => {
		const own = [...rows].filter(([text]) => SUBJECTS.findIndex(([, pattern]) => pattern.test(text)) === subject);
		const lines = own.map(([text, names]) => [code(text) + (names.some((name) => CODES[name].isOwn) ? ' \\*' : ''), statusOf(names), retryOf(names)]);
		return `\n### ${title}\n\n${table(['Text', 'gRPC status', 'Retry'], lines)}`;
	});
}

function statusOf(names: readonly CodeName[]): string {
	const numbers = new Set(names.map((name) => CODES[name].grpc));
	const words = Object.entries(GRPC).filter(([, number]) => numbers.has(number));
	return words.map(([word]) => word.replaceAll(/[A-Z]/g, '_$&').toUpperCase()).join(', ');
}

function retryOf(names: readonly CodeName[]): string {
	const rows: readonly CodeRow[] = names.map((name) => CODES[name]);
	if (rows.every(({ retryable }) => retryable)) {
		return 'yes';
	}
	if (rows.some(({ retryable }) => retryable)) {
		return 'yes, if another membership change is in progress';
	}
	return { refused: '', unknown: 'check first', applied: 'never' }[rows[0].outcome];
}
