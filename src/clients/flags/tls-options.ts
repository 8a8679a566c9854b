/** Builds a client's TLS options from etcdctl's flags --cacert, --cert and --key. */
import { readFileSync } from 'node:fs';
import type { ConnectionOptions } from 'node:tls';
import { EXIT, Failure } from '../../base/arguments/failure.ts';
import type { FlagValues } from '../../base/arguments/flag-values.ts';
import { reasonOf } from '../../base/reason.ts';

/** Returns null if no TLS flag is set (https URLs use TLS regardless). The prefix `dest-` selects the flags for a mirror's destination. */
export function tlsOptions(flags: FlagValues, prefix: '' | 'dest-' = ''): ConnectionOptions | null {
	const files = { cert: readFlagFile(flags, `${prefix}cert`), key: readFlagFile(flags, `${prefix}key`), ca: readFlagFile(flags, `${prefix}cacert`) };
	if ((files.cert === null) !== (files.key === null)) {
		throw new Failure(
			EXIT.badArguments,
			`--${prefix}${files.cert === null ? 'key' : 'cert'} requires --${prefix}${files.cert === null ? 'cert' : 'key'}`,
		);
	}
	const isUnverified = prefix === '' && flags.isOn('insecure-skip-tls-verify');
	if (files.cert === null && files.ca === null && !isUnverified && flags.isOn(`${prefix}insecure-transport`)) {
		return null;
	}
	return {
		...(files.cert === null || files.key === null ? {} : { cert: files.cert, key: files.key }),
		...(files.ca === null ? {} : { ca: files.ca }),
		...(isUnverified ? { rejectUnauthorized: false } : {}),
	};
}

export function readFlagFile(flags: FlagValues, name: string): Buffer | null {
	const path = flags.text(name);
	if (path === '') {
		if (flags.isGiven(name)) {
			throw new Failure(EXIT.badArguments, `empty string is passed to --${name} option`);
		}
		return null;
	}
	try {
		return readFileSync(path);
	} catch (error) {
		throw new Failure(EXIT.badArguments, `--${name}=${path}: ${reasonOf(error)}`);
	}
}
