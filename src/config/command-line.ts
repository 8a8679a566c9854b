/** Redacts passwords, tokens and key paths from a command line, for /debug/vars and `ps`. */

const HIDDEN = '(hidden)';
/** Matches options whose value is a secret or the path to one, such as --auth-token, which names key files. */
const SECRET = /^--?[a-z0-9-]*(?:password|secret|token|key|user)[a-z0-9-]*$/i;
/** The user and password in a URL. */
const CREDENTIALS = /\/\/[^/@\s]*@/g;
/** Matches the options whose value is itself a credential. Such a value can start with a dash. */
const PASSWORD = /^--?(?!no-)(?:[a-z-]*password|auth-jwt-token)$/;
const USER = /^--?[a-z-]*user$/;

export function hasPassword(args: readonly string[]): boolean {
	return args.some((arg, i) => {
		const [name = '', value = args[i + 1] ?? ''] = arg.split(/=(.*)/s);
		return PASSWORD.test(name) || (USER.test(name) && value.includes(':')) || arg.search(CREDENTIALS) !== -1;
	});
}

export function withoutSecrets(args: readonly string[]): readonly string[] {
	return args.map((arg, i) => {
		const equals = arg.indexOf('=');
		if (arg.startsWith('-') && equals > 0 && SECRET.test(arg.slice(0, equals))) {
			return `${arg.slice(0, equals + 1)}${HIDDEN}`;
		}
		const isValue = (arg.startsWith('-') ? PASSWORD : SECRET).test(args[i - 1] ?? '');
		return isValue ? HIDDEN : arg.replace(CREDENTIALS, `//${HIDDEN}@`);
	});
}
