/** Reads the flags that name an etcd cluster and its credentials. */

import { EXIT, Failure } from '../../../base/arguments/failure.ts';
import type { FlagValues } from '../../../base/arguments/flag-values.ts';
import { readFlagFile } from '../../../clients/flags/tls-options.ts';
import { userOf } from '../global-flags.ts';
import type { Input } from '../input.ts';
import { promptPassword } from '../password.ts';

export interface SourceFlags {
	readonly endpoints: readonly string[];
	/** The contents of the files, and the login. A value is empty if its flag is not set. */
	readonly credentials: Readonly<Record<'ca' | 'cert' | 'key' | 'user' | 'password', string>>;
}

/** May prompt for the password. */
export async function readSourceFlags(flags: FlagValues, input: Input): Promise<SourceFlags> {
	if (flags.texts('source').length === 0) {
		throw new Failure(EXIT.badArguments, "--source is required: the client URLs of etcd's members, separated by commas");
	}
	const [ca, cert, key] = ['cacert', 'cert', 'key'].map((name) => readFlagFile(flags, `source-${name}`)?.toString() ?? '');
	if ((cert === '') !== (key === '')) {
		throw new Failure(EXIT.badArguments, '--source-cert and --source-key must be given together');
	}
	if (flags.text('source-user') === '' && flags.text('source-password') !== '') {
		throw new Failure(EXIT.badArguments, '--source-password needs --source-user');
	}
	const user = await userOf({ user: flags.text('source-user'), password: flags.text('source-password') }, () =>
		promptPassword('Source Password: ', input),
	);
	const credentials = { ca: ca ?? '', cert: cert ?? '', key: key ?? '', user: user?.name ?? '', password: user?.password ?? '' };
	return { endpoints: flags.texts('source'), credentials };
}
