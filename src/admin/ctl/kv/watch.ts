/** The `watch` command: prints changes as they happen, and optionally runs a command for each. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type Parsed, parse } from '../../../base/arguments/parse-command.ts';
import { reasonOf } from '../../../base/reason.ts';
import type { mvccpb } from '../../../protocol/etcdpb/generated/messages.js';
import { longFromBigint } from '../../../protocol/etcdpb/long-id.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { objectOf, toJson } from '../json.ts';
import { quoted } from '../quoted.ts';
import { rawBytes } from '../raw-text.ts';
import { isDeletion, ResumableWatch, type WatchRequest, type WatchResponse } from '../resumable-watch.ts';
import { show, showKeyValue } from '../show.ts';
import { WATCH_FLAGS } from './flags.ts';
import { prefixRange } from './range.ts';
import { lineCommands, tokenize } from './txn.ts';

interface WatchSpec {
	readonly request: WatchRequest;
	/** The command to run for each event, or empty. */
	readonly command: readonly string[];
}

const EMPTY = new Uint8Array();
const LINES = lineCommands('', { watch: WATCH_FLAGS });

export async function watch(context: Context): Promise<void> {
	const { flags, env } = context;
	if ((env['ETCDCTL_WATCH_KEY'] ?? '') === '' && (env['ETCDCTL_WATCH_RANGE_END'] ?? '') !== '') {
		throw new Failure(
			EXIT.badArguments,
			`ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END=${quoted(env['ETCDCTL_WATCH_RANGE_END'] ?? '')}`,
		);
	}
	if (flags.isOn('interactive')) {
		return watchLines(context);
	}
	const { request, command } = watchSpecOf(context, context);
	await follow(context, createWatch(context, request), command);
	throw new Failure(EXIT.interrupted, 'watch is canceled by the server');
}

/** Interactive mode: each `watch` line on standard input starts a new watch, which runs alongside the earlier ones. */
async function watchLines(context: Context): Promise<void> {
	const { input, warn } = context;
	const watches: ResumableWatch[] = [];
	for (let line = await input.line({ partial: false }); line !== null; line = await input.line({ partial: false })) {
		const args = tokenize(line);
		const [name] = args;
		if (name === 'progress') {
			for (const watching of watches) {
				watching.requestProgress();
			}
		} else if (name === 'watch') {
			const parsed = parse(LINES, args);
			if (parsed.kind !== 'run') {
				warn(`Invalid command ${line} (${parsed.kind === 'error' ? parsed.problem : 'only support watch'})`);
				continue;
			}
			const { request, command } = watchSpecOf(context, parsed);
			const watching = createWatch(context, request);
			watches.push(watching);
			void follow(context, watching, command).catch((error: unknown) => warn(`watch was canceled (${reasonOf(error)})`));
		} else {
			warn(name === undefined ? 'Invalid command: (watch and progress supported)' : `Invalid command ${line} (only support watch)`);
		}
	}
	throw new Failure(EXIT.invalidInput, 'error reading watch request line: EOF');
}

function watchSpecOf({ env }: Context, { args, argsBeforeDashes, flags }: Context | Parsed): WatchSpec {
	const command = argsBeforeDashes === null ? [] : args.slice(argsBeforeDashes);
	if (argsBeforeDashes !== null && command.length === 0) {
		throw new Failure(EXIT.badArguments, 'bad number of arguments (found separator --, but no commands)');
	}
	const named = args.slice(0, argsBeforeDashes ?? args.length);
	const fromEnvironment = [env['ETCDCTL_WATCH_KEY'] ?? '', env['ETCDCTL_WATCH_RANGE_END'] ?? ''].filter((text) => text !== '');
	if (named.length > 0 && fromEnvironment.length > 0) {
		throw new Failure(EXIT.badArguments, 'bad number of arguments (found conflicting environment key)');
	}
	const [key, end, ...more] = named.length > 0 ? named : fromEnvironment;
	if (key === undefined || more.length > 0) {
		throw new Failure(EXIT.badArguments, 'bad number of arguments');
	}
	if (flags.isOn('prefix') && end !== undefined) {
		throw new Failure(EXIT.badArguments, '`range_end` and `--prefix` are mutually exclusive');
	}
	const range = flags.isOn('prefix') ? prefixRange(key) : { key: rawBytes(key), end: rawBytes(end ?? '') };
	return {
		command,
		request: {
			key: range.key,
			range_end: range.end,
			start_revision: longFromBigint(flags.integer('rev')),
			prev_kv: flags.isOn('prev-kv'),
			progress_notify: flags.isOn('progress-notify'),
		},
	};
}

function createWatch({ session, warn }: Context, request: WatchRequest): ResumableWatch {
	return new ResumableWatch(session, request, (error) => warn(`Warning: ${error.message}; the watch will resume when a server is reachable`));
}

async function follow(context: Context, watching: ResumableWatch, command: readonly string[]): Promise<void> {
	const { out, warn } = context;
	for await (const response of watching.responses()) {
		const { canceled, cancel_reason: reason, compact_revision: compacted, events, header } = response.message;
		if (canceled) {
			const isCompacted = compacted && !compacted.isZero();
			warn(`watch was canceled (${isCompacted ? `etcdserver: mvcc: required revision has been compacted (up to ${compacted})` : reason})`);
		} else if ((events ?? []).length === 0) {
			out.line(`progress notify: ${header?.revision}`);
		}
		showWatchResponse(context, response);
		await out.ready();
		for (const event of command.length === 0 ? [] : (events ?? [])) {
			await runForEvent(context, command, event, String(header?.revision));
		}
	}
}

function showWatchResponse(context: Context, response: WatchResponse): void {
	const { header, events, compact_revision: compacted, canceled, created, cancel_reason: reason } = response.message;
	show(context, response, {
		simple: () => {
			for (const event of events ?? []) {
				context.out.line(typeOf(event));
				if (event.prev_kv) {
					showKeyValue(context, event.prev_kv);
				}
				showKeyValue(context, event.kv ?? {});
			}
		},
		fields: (fields) => {
			for (const event of events ?? []) {
				fields.unquoted('Type', typeOf(event));
				if (event.prev_kv) {
					fields.keyValue('Prev', event.prev_kv);
				}
				fields.keyValue('', event.kv ?? {});
			}
		},
		json: () =>
			context.out.line(
				objectOf([
					['Header', toJson('etcdserverpb.ResponseHeader', header ?? {})],
					['Events', `[${(events ?? []).map((event) => toJson('mvccpb.Event', event)).join(',')}]`],
					['CompactRevision', String(compacted ?? 0)],
					['Canceled', String(canceled ?? false)],
					['Created', String(created ?? false)],
					['CancelReason', JSON.stringify(reason ?? '')],
				]),
			),
	});
}

function typeOf(event: mvccpb.Event.$Properties): 'PUT' | 'DELETE' {
	return isDeletion(event) ? 'DELETE' : 'PUT';
}

/** Runs the command for one event. Commands run one at a time, in event order. */
async function runForEvent({ env, warn }: Context, command: readonly string[], event: mvccpb.Event.$Properties, revision: string): Promise<void> {
	const [program = '', ...args] = command;
	const child = spawn(program, args, {
		stdio: ['ignore', 'inherit', 'inherit'],
		env: {
			...env,
			ETCD_WATCH_REVISION: revision,
			ETCD_WATCH_EVENT_TYPE: quoted(typeOf(event)),
			ETCD_WATCH_KEY: quoted(event.kv?.key ?? EMPTY),
			ETCD_WATCH_VALUE: quoted(event.kv?.value ?? EMPTY),
		},
	});
	const problem = await once(child, 'exit').then(
		([code, signal]) => (code === 0 ? null : code === null ? `signal: ${signal}` : `exit status ${code}`),
		reasonOf,
	);
	if (problem !== null) {
		warn(`command ${JSON.stringify(command)} error (${problem})`);
		throw new Failure(EXIT.error, `the command run for a watch event failed: ${problem}`);
	}
}
