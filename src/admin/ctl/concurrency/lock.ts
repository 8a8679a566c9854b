/** The `lock` command: holds a distributed lock until a signal arrives or a child command exits. */
import type { ChildProcess } from 'node:child_process';
import { constants } from 'node:os';
import { aborted, untilSignal } from '../../../clients/signals.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { showRange } from '../kv/get.ts';
import { KV } from '../methods.ts';
import { rawText } from '../raw-text.ts';
import { acquire, describeLoss, type Ownership } from './ownership.ts';
import { ProcessTree } from './process-tree.ts';

/** The TTL used if --ttl is 0 or less, as in etcdctl. */
const SESSION_TTL_SECONDS = 60;
/** The fraction of the TTL between SIGTERM and SIGKILL. It must be less than what remains of the lease when the lock counts as lost. */
const GRACE = 1 / 10;

export async function lock(context: Context): Promise<void> {
	const { args, flags, session } = context;
	const [name, ...command] = args;
	if (name === undefined) {
		throw new Failure(EXIT.badArguments, 'lock takes a lock name argument and an optional command to execute');
	}
	const stop = untilSignal();
	const ttl = Number(flags.integer('ttl'));
	const ownership = await acquire(session, { name, value: '', ttlSeconds: ttl > 0 ? ttl : SESSION_TTL_SECONDS }, stop);
	await (command.length > 0 ? runLocked(context, ownership, { command, stop }) : hold(context, ownership, stop));
}

/** Prints the owner's key, and keeps the lock or the leadership until `stop` aborts. */
export async function hold(context: Context, ownership: Ownership, stop: AbortSignal): Promise<void> {
	try {
		const response = await context.session.call(KV.range, { key: ownership.key });
		if ((response.message.kvs ?? []).length === 0) {
			throw new Failure(EXIT.error, lossOf(ownership, 'its key was deleted'));
		}
		showRange(context, response);
		context.out.flush();
	} catch (error) {
		await ownership.release().catch(() => {});
		throw error;
	}
	await aborted(stop, ownership.lost);
	if (ownership.lost.aborted) {
		throw new Failure(EXIT.error, `session expired: ${lossOf(ownership)}`);
	}
	await ownership.release();
}

/** Runs the command under the lock. If the lock is lost, ends the command and its descendants. */
async function runLocked(
	{ env }: Context,
	ownership: Ownership,
	{ command, stop }: { readonly command: readonly string[]; readonly stop: AbortSignal },
): Promise<void> {
	const { key, revision, ttlMs, lost } = ownership;
	const tree = new ProcessTree(command, { ...env, ETCD_LOCK_KEY: rawText(key), ETCD_LOCK_REV: String(revision) });
	// Only SIGTERM is forwarded, because the terminal already sends SIGINT to the child.
	stop.addEventListener('abort', () => stop.reason === 'SIGTERM' && tree.child.kill('SIGTERM'));
	const failure = await Promise.race([exitOf(tree.child), aborted(lost)]);
	if (stop.aborted && !lost.aborted) {
		// An interrupted shell leaves its children running, and they must end before the lock is released.
		await Promise.race([tree.end(ttlMs), aborted(lost)]);
	}
	if (lost.aborted) {
		const left = await tree.end(ttlMs * GRACE);
		tree.disown();
		const result = left.length === 0 ? `${command[0]} was ended` : `these processes could not be ended: ${left.join(' ')}`;
		throw new Failure(EXIT.error, `${lossOf(ownership)}; ${result}`);
	}
	tree.disown();
	await ownership.release();
	if (failure instanceof Failure) {
		throw failure;
	}
}

function lossOf({ key, lost }: Ownership, why = describeLoss(lost)): string {
	return `${rawText(key)} was lost, because ${why}`;
}

/** Resolves with null if the command succeeds. */
function exitOf(child: ChildProcess): Promise<Failure | null> {
	return new Promise((resolve) => {
		child.once('error', (error) => resolve(new Failure(EXIT.error, error.message)));
		child.once('exit', (code, signal) => {
			const number = signal === null ? code : 128 + constants.signals[signal];
			resolve(number === 0 ? null : new Failure(number ?? EXIT.error, signal === null ? `exit status ${code}` : `signal: ${signal}`));
		});
	});
}
