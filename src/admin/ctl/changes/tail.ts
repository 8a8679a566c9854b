/** The `tail` command: prints the changes under a prefix as they happen, one line each. */
import type { mvccpb, etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { hexFromLong, longFromNumber } from '../../../protocol/etcdpb/long-id.ts';
import { numberBetween, optionalArgument, wantsJson } from '../arguments.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { toJsonBytes } from '../display-bytes.ts';
import { newestRevision, oldestRevision } from '../keyspace.ts';
import { prefixRange } from '../kv/range.ts';
import { deletionLines } from '../restore/deletions.ts';
import { isDeletion, ResumableWatch } from '../resumable-watch.ts';
import { Terminal } from '../terminal.ts';
import { type KeyChange, showChange } from './change-lines.ts';

const EMPTY = new Uint8Array();
/** The deletions of one revision take a single line if there are at least this many. */
const LARGE_DELETION_KEYS = 5;
/** The character offsets of the time of day (12:30:59.999) in an ISO timestamp. */
const TIME = { from: 11, to: 23 };

export async function tail(context: Context): Promise<void> {
	const { flags, session, out, warn } = context;
	const prefix = optionalArgument(context, 'prefix');
	const isJson = wantsJson(flags);
	const wanted = numberBetween(flags, 'count', 0, Number.MAX_SAFE_INTEGER);
	const terminal = new Terminal(out.stream);
	let left = wanted === 0 ? Number.POSITIVE_INFINITY : wanted;
	const range = prefixRange(prefix);
	// Events have no timestamps. Changes after revision `newest` are shown with their arrival time. Older changes are shown without a time.
	const newest = await newestRevision(session, range);
	const requested = numberBetween(flags, 'from', Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
	// A start that is counted from the end goes back as far as the history does.
	const oldest = requested < 0 ? await oldestRevision(session, range) : 1;
	const from = requested > 0 ? requested : Math.max(oldest, newest + 1 + requested);
	if (terminal.isTty) {
		warn(terminal.paint('faint', `Showing changes from revision ${from}. Press Ctrl-C to stop.`));
	}
	const request = { key: range.key, range_end: range.end, start_revision: longFromNumber(from), followsRead: from === newest + 1, prev_kv: true };
	const watch = new ResumableWatch(session, request, (error) => warn(`${error.message}: reconnecting`));
	const describe = deletionLines(context);
	for await (const { message } of watch.responses()) {
		throwIfCanceled(message);
		for (const [revision, events] of Map.groupBy(message.events ?? [], ({ kv }) => Number(kv?.mod_revision))) {
			const time = revision > newest ? new Date() : null;
			const lead = `${time === null ? '' : `${timeOf(time)}  `}${revision}  `;
			const isFolded = !isJson && !flags.isOn('all') && events.filter(isDeletion).length >= LARGE_DELETION_KEYS;
			if (isFolded) {
				out.line(terminal.paint('removed', await describe(events.filter(isDeletion), lead, time === null)));
			}
			for (const event of events.filter((each) => !isFolded || !isDeletion(each)).slice(0, left)) {
				if (isJson) {
					out.line(JSON.stringify(toJson(event, time)));
				} else {
					showChange(out, terminal, changeOf(event), lead);
				}
			}
			left -= events.length;
			if (left <= 0) {
				return;
			}
		}
		await out.ready();
	}
}

function throwIfCanceled({ canceled, compact_revision: compacted, cancel_reason: reason }: pb.WatchResponse.$Shape): void {
	if (canceled) {
		const isCompacted = Number(compacted) > 0;
		const why = isCompacted ? `older changes have been compacted: use --from=${compacted} or later` : reason;
		throw new Failure(EXIT.error, why || 'the server canceled the watch');
	}
}

/** Formats the time in the local time zone. */
function timeOf(time: Date): string {
	return new Date(time.getTime() - time.getTimezoneOffset() * 60_000).toISOString().slice(TIME.from, TIME.to);
}

function changeOf(event: mvccpb.Event.$Properties): KeyChange {
	const { kv, prev_kv: previous } = event;
	const isDeleted = isDeletion(event);
	return {
		kind: isDeleted ? 'removed' : Number(kv?.version) === 1 ? 'added' : 'changed',
		key: kv?.key ?? EMPTY,
		before: previous?.value ?? null,
		after: isDeleted ? null : (kv?.value ?? EMPTY),
	};
}

function toJson(event: mvccpb.Event.$Properties, time: Date | null): object {
	const { kind, key, before, after } = changeOf(event);
	const { mod_revision: revision, version, lease } = event.kv ?? {};
	return {
		time: time?.toISOString() ?? null,
		revision: Number(revision),
		change: kind,
		key: toJsonBytes(key),
		value: after === null ? null : toJsonBytes(after),
		before: before === null ? null : toJsonBytes(before),
		version: Number(version),
		lease: lease?.isZero() === false ? hexFromLong(lease) : null,
	};
}
