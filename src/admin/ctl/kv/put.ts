/** The `put` command: sets the value of a key. */

import type { FlagValues } from '../../../base/arguments/flag-values.ts';
import type { etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { type Context, EXIT, Failure } from '../command.ts';
import { parseId } from '../ids.ts';
import { KV } from '../methods.ts';
import { rawBytes } from '../raw-text.ts';
import type { RpcResponse } from '../session.ts';
import { show, showKeyValue } from '../show.ts';

const USAGE = 'put command needs 1 argument and input from stdin or 2 arguments';

export async function put(context: Context): Promise<void> {
	const { args, flags, session, input } = context;
	const { value, ...request } = putRequest(args, flags);
	const given = value ?? (await input.all());
	if (value === null && given.length === 0) {
		throw new Failure(EXIT.badArguments, USAGE);
	}
	showPut(context, await session.call(KV.put, { ...request, value: given }));
}

/** In the result, `value` is null if it must be read from standard input. */
export function putRequest(args: readonly string[], flags: FlagValues): pb.PutRequest.$Properties & { readonly value: Buffer | null } {
	const [key, value, ...more] = args;
	const ignoreValue = flags.isOn('ignore-value');
	if (key === undefined || more.length > 0) {
		throw new Failure(EXIT.badArguments, `${USAGE}${more.length > 0 ? `, and got ${args.length}: a value with spaces must be quoted` : ''}`);
	}
	if (ignoreValue && value !== undefined) {
		throw new Failure(EXIT.badArguments, "put command needs only 1 argument when 'ignore-value' is set");
	}
	return {
		key: rawBytes(key),
		value: ignoreValue ? Buffer.alloc(0) : value === undefined ? null : rawBytes(value),
		lease: parseId(flags.text('lease'), { name: '--lease', what: 'lease' }),
		prev_kv: flags.isOn('prev-kv'),
		ignore_value: ignoreValue,
		ignore_lease: flags.isOn('ignore-lease'),
	};
}

export function showPut(context: Context, response: RpcResponse<pb.PutResponse.$Shape>): void {
	const { prev_kv: previous } = response.message;
	show(context, response, {
		simple: () => {
			context.out.line('OK');
			if (previous) {
				showKeyValue(context, previous);
			}
		},
		fields: (fields) => {
			if (previous) {
				fields.keyValue('Prev', previous);
			}
		},
	});
}
