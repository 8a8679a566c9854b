/**
 * Compares an earlier state with the current keys, prints the differences, and records the writes in a temporary file. Exactly the writes that were
 * shown are then made, and memory does not grow with their number.
 */
import { randomUUID } from 'node:crypto';
import { appendFileSync, createReadStream, openSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beginsWith } from '../../../base/bytes.ts';
import { INVITATIONS } from '../../../base/invitations.ts';
import { mvccpb } from '../../../protocol/etcdpb/generated/messages.js';
import { countFormatter } from '../bars.ts';
import { showChange } from '../changes/change-lines.ts';
import type { Context } from '../command.ts';
import { differingEntries, type Pages } from '../differing-keys.ts';
import { Input } from '../input.ts';
import { type KeyValue, newestRevision, readKeys } from '../keyspace.ts';
import type { KeyRange } from '../kv/range.ts';
import { LEASE } from '../methods.ts';
import { hasSameValue } from '../mirror/comparison.ts';
import { ProgressBar } from '../progress-bar.ts';
import { Terminal } from '../terminal.ts';
import { RevisionFilter } from './revision-filter.ts';

/** Each line of `steps` is a KeyValue in base64. Its mod revision is the one that the key must still have, and its version is 0 for a deletion. */
export type Plan = { readonly size: number; readonly steps: Input };
/** `before` is the current key, and `after` is the key in the earlier state. */
type Difference = { readonly key: Uint8Array; readonly before: KeyValue | null; readonly after: KeyValue | null };
type Action = 'create' | 'change' | 'delete' | keyof typeof SKIPPED;

const SKIPPED = {
	'changed since': 'To restore the old values, add --overwrite.',
	'created since': 'To delete such keys, add --delete.',
	'deleted since': 'To recreate such keys, omit --keep-missing.',
	'lease ended': 'Without its lease, such a key would never expire.',
	lock: 'Changing a key that is named after its lease could break a lock or an election. If it belongs to neither, name it without --prefix.',
	'other revision': 'Their last change is outside --only-revisions.',
} as const;
/** These keys are left alone. A restored invitation would make its used join token valid again. */
const INVITATION_PREFIX = Buffer.from(INVITATIONS);
const LISTED_MAX = 20;
const LEASES_CACHED_MAX = 10_000;
const NOTHING_TO_DO = 'If that state already includes the mistake, choose an earlier one. A prefix needs --prefix, and v2 keys are not restored.';

export async function showPlan(context: Context, range: KeyRange, wanted: Pages): Promise<Plan> {
	const { flags, session, out } = context;
	const path = join(tmpdir(), `quorate-restore-${randomUUID()}`);
	const file = openSync(path, 'wx+', 0o600);
	// The file now disappears with the process, even after a kill.
	unlinkSync(path);
	await using filter = new RevisionFilter(context, range);
	const actionOf = chooser(context, filter);
	const counts = new Map<string, number>();
	const count = (action: string): number => counts.get(action) ?? 0;
	const progress = new ProgressBar(countFormatter('differences found'), { printsLines: true });
	const current = readKeys(session, range, { revision: await newestRevision(session, range), keysOnly: false });
	for await (const difference of differingEntries(current, wanted, (a, b) => hasSameValue(a, b) && String(a.lease) === String(b.lease))) {
		const { key, before, after } = difference;
		if (beginsWith(key, INVITATION_PREFIX)) {
			continue;
		}
		const action = await actionOf(difference);
		counts.set(action, count(action) + 1);
		if (count(action) <= LISTED_MAX || flags.isOn('all')) {
			const kind = before === null ? 'added' : after === null ? 'removed' : 'changed';
			const lead = action in SKIPPED ? `  skip (${action})  ` : `  ${action}  `;
			progress.end();
			showChange(out, new Terminal(out.stream), { kind, key, before: before?.value ?? null, after: after?.value ?? null }, lead);
			await out.ready();
		}
		if (!(action in SKIPPED)) {
			const step = mvccpb.KeyValue.encode({ ...after, key, mod_revision: before?.mod_revision ?? null }).finish();
			appendFileSync(file, `${Buffer.from(step).toString('base64')}\n`);
		}
		progress.advance();
	}
	progress.end();
	const size = count('create') + count('change') + count('delete');
	out.lines([
		...(Math.max(...counts.values()) > LISTED_MAX && !flags.isOn('all') ? ['  ... To list all keys, add --all.'] : []),
		`Plan: ${count('create')} to create, ${count('change')} to change, ${count('delete')} to delete.`,
		...Object.entries(SKIPPED).flatMap(([reason, advice]) => (count(reason) > 0 ? [`Skipped (${reason}): ${count(reason)}. ${advice}`] : [])),
		...(size === 0 ? [NOTHING_TO_DO] : []),
	]);
	return { size, steps: new Input({ stdin: createReadStream('', { fd: file, start: 0 }) }) };
}

/** Returns the function that decides what happens to a key. */
function chooser({ flags, session }: Context, filter: RevisionFilter): (difference: Difference) => Promise<Action> {
	let ttls = new Map<string, Promise<number>>();
	const hasEnded = async ({ lease = null }: KeyValue): Promise<boolean> => {
		const readTtl = async (): Promise<number> => Number((await session.call(LEASE.timeToLive, { ID: lease })).message.TTL);
		ttls = ttls.size < LEASES_CACHED_MAX ? ttls : new Map();
		return String(lease) !== '0' && (await ttls.getOrInsertComputed(String(lease), readTtl)) < 0;
	};
	return async ({ key, before, after }) => {
		if (before === null && flags.isOn('keep-missing')) {
			return 'deleted since';
		}
		if (!(await filter.passes(key, before))) {
			return 'other revision';
		}
		if (after !== null && (await hasEnded(after))) {
			return 'lease ended';
		}
		if (flags.isOn('prefix') && [before, after].some((kv) => kv !== null && isLockKey(key, kv))) {
			return 'lock';
		}
		if (after === null) {
			return flags.isOn('delete') ? 'delete' : 'created since';
		}
		return before === null ? 'create' : flags.isOn('overwrite') ? 'change' : 'changed since';
	};
}

/** etcd's locks and elections name a contender's key after its lease. */
function isLockKey(key: Uint8Array, { lease }: KeyValue): boolean {
	return (
		String(lease) !== '0' &&
		Buffer.from(key)
			.toString('latin1')
			.endsWith(`/${BigInt(String(lease)).toString(16)}`)
	);
}
