/** Reads the S3 access key, and its session token if it has one, from a file in the format of ~/.aws/credentials, or from the standard AWS environment variables. */
import { reasonWithCause, TargetError } from './error.ts';
import { readTextFile } from './text-file.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface Credentials {
	readonly accessKeyId: string;
	readonly secretAccessKey: string;
	/** Null for a permanent key. */
	readonly sessionToken: string | null;
}

export interface CredentialSource {
	/** Validates the variables and files, without sending a request. */
	check(): Promise<unknown>;
	get(): Promise<Credentials>;
	/** Reports that S3 has rejected these credentials, so that `get` does not return them from a cache. */
	discard(credentials: Credentials): void;
}

export interface KeyOptions {
	/** The credentials file, or empty to read the environment. */
	readonly path: string;
	/** True if the key must have a session token, and false if it must be permanent. */
	readonly isTemporary: boolean;
}

type Section = Map<string, string>;

const KEY_ID = 'aws_access_key_id';
const SECRET = 'aws_secret_access_key';
const TOKEN = 'aws_session_token';
const DEFAULT_SECTION = 'default';
/** The section name used for lines before the first section header. */
const NO_SECTION = '';
const RULE = `must be a file with the lines ${KEY_ID} = ... and ${SECRET} = ...`;
const HEADER = /^\[\s*(?:profile\s+)?(.*?)\s*\]/;
const SETTING = /^(\w+)\s*[=:]\s*(?:"([^"]*)"|'([^']*)'|(.*?))(?:\s+[#;].*)?$/;
/** The prefix of temporary AWS access key IDs. */
const TEMPORARY_ID = 'ASIA';
const OPT_IN = '--backup-s3-auth session-token';

export async function readCredentials({ path, isTemporary }: KeyOptions, environment: Environment): Promise<Credentials> {
	if (path === '') {
		return fromEnvironment(environment, isTemporary);
	}
	const text = await readTextFile(path).catch((error: unknown) => {
		throw new TargetError('settings', `--backup-s3-credentials-file: ${path} ${RULE}: ${reasonWithCause(error)}`, { cause: error });
	});
	const found = fromText(text, isTemporary);
	if (typeof found === 'string') {
		throw new TargetError('settings', `--backup-s3-credentials-file: ${path} ${found}`);
	}
	return found;
}

/** Check each token before it goes into a header: fetch rejects an invalid header value with an error that quotes the value. */
export function isToken(value: unknown): value is string {
	return typeof value === 'string' && /^[!-~]+$/.test(value);
}

/** Removes the token from a server's response. Error responses can quote the request. */
export function withoutToken(text: string, token: string | null): string {
	return token === null ? text : text.replaceAll(token, '[redacted]').replaceAll(encodeURIComponent(token), '[redacted]');
}

function fromEnvironment(environment: Environment, isTemporary: boolean): Credentials {
	const { AWS_ACCESS_KEY_ID: accessKeyId = '', AWS_SECRET_ACCESS_KEY: secretAccessKey = '', AWS_SESSION_TOKEN: token = '' } = environment;
	if (accessKeyId === '' || secretAccessKey === '') {
		const rule = 'requires --backup-s3-credentials-file, or both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment';
		throw new TargetError('settings', `--backup-target: an S3 bucket ${rule}`);
	}
	if (isTemporary) {
		const sessionToken = token.trim();
		if (!isToken(sessionToken)) {
			throw new TargetError('settings', `${OPT_IN} requires AWS_SESSION_TOKEN, in printable ASCII without spaces`);
		}
		return { accessKeyId, secretAccessKey, sessionToken };
	}
	// Ignore the session token if the key is permanent. The token may just be left over in the user's shell.
	if (token !== '' && accessKeyId.startsWith(TEMPORARY_ID)) {
		throw new TargetError('settings', `AWS_ACCESS_KEY_ID is a temporary key: to use it with AWS_SESSION_TOKEN, set ${OPT_IN}`);
	}
	return { accessKeyId, secretAccessKey, sessionToken: null };
}

/** Returns the credentials, or an error message. The message never includes a value from the file. */
function fromText(text: string, isTemporary: boolean): Credentials | string {
	const sections = new Map([...sectionsOf(text)].filter(([, section]) => section.has(KEY_ID) || section.has(SECRET)));
	const names = [...sections.keys()];
	const name = [DEFAULT_SECTION, NO_SECTION].find((each) => sections.has(each)) ?? (names.length === 1 ? names[0] : undefined);
	if (name === undefined) {
		return names.length === 0 ? RULE : `has keys in ${names.map((each) => `[${each}]`).join(', ')}: put the key to use in [${DEFAULT_SECTION}]`;
	}
	const setting = (key: string): string => sections.get(name)?.get(key) ?? '';
	const where = name === NO_SECTION ? '' : ` in [${name}]`;
	if (setting(KEY_ID) === '' || setting(SECRET) === '') {
		return `${RULE}${where}`;
	}
	if (isTemporary && !isToken(setting(TOKEN))) {
		return `must have an ${TOKEN}${where}, in printable ASCII without spaces, because ${OPT_IN} is set`;
	}
	if (!isTemporary && setting(TOKEN) !== '') {
		return `has an ${TOKEN}${where}: to use a temporary key, set ${OPT_IN}`;
	}
	return { accessKeyId: setting(KEY_ID), secretAccessKey: setting(SECRET), sessionToken: isTemporary ? setting(TOKEN) : null };
}

/** Skips comments and unrecognized lines. If a setting is repeated, the last value wins. */
function sectionsOf(text: string): ReadonlyMap<string, Section> {
	const sections = new Map<string, Section>();
	let name = NO_SECTION;
	for (const line of text.split('\n').map((each) => each.trim())) {
		name = HEADER.exec(line)?.[1] ?? name;
		const [, key, doubleQuoted, singleQuoted, unquoted] = SETTING.exec(line) ?? [];
		if (key !== undefined) {
			const section = sections.get(name) ?? new Map<string, string>();
			sections.set(name, section.set(key.toLowerCase(), doubleQuoted ?? singleQuoted ?? unquoted ?? ''));
		}
	}
	return sections;
}
