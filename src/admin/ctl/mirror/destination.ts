/** A mirror's destination cluster: the connection to it, and the mapping of key prefixes. */

import { EXIT, Failure } from '../../../base/arguments/failure.ts';
import type { FlagValues } from '../../../base/arguments/flag-values.ts';
import { normalizeEndpoints } from '../../../clients/flags/endpoint-list.ts';
import { tlsOptions } from '../../../clients/flags/tls-options.ts';
import type { Context } from '../command.ts';
import { dialMilliseconds, userOf } from '../global-flags.ts';
import { promptPassword } from '../password.ts';
import { rawBytes } from '../raw-text.ts';
import type { Session } from '../session.ts';

export interface Prefixes {
	readonly from: Buffer;
	readonly to: Buffer;
}

/** `endpoints` is a comma-separated list. */
export function destinationOf({ flags, input, session }: Context, endpoints: string): Session {
	const tls = tlsOptions(flags, 'dest-');
	const given = { user: flags.text('dest-user'), password: flags.text('dest-password') };
	return session.other(async () => {
		const user = await userOf(given, () => promptPassword('Destination Password: ', input));
		return {
			endpoints: normalizeEndpoints(endpoints.split(',')),
			connectMs: dialMilliseconds(flags),
			...(tls === null ? {} : { tls }),
			...(user === null ? {} : { user }),
		};
	});
}

/** By default, keys have the same names in the destination. */
export function prefixesOf(flags: FlagValues): Prefixes {
	const to = flags.text('dest-prefix');
	if (flags.isOn('no-dest-prefix') && to !== '') {
		throw new Failure(EXIT.badArguments, '`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one');
	}
	const from = rawBytes(flags.text('prefix'));
	return { from, to: flags.isOn('no-dest-prefix') ? Buffer.alloc(0) : to === '' ? from : rawBytes(to) };
}

export function renamed({ from, to }: Prefixes, key: Uint8Array): Buffer {
	return Buffer.concat([to, key.subarray(from.length)]);
}
