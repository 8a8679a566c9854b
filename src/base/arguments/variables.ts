/** Environment variables that stand for flags. */

export type Environment = Readonly<Record<string, string | undefined>>;

/** ETCD_ and listen-client-urls make ETCD_LISTEN_CLIENT_URLS. */
export function variableName(prefix: string, flag: string): string {
	return `${prefix}${flag.toUpperCase().replaceAll('-', '_')}`;
}

/** Names and values of the variables with one of these prefixes. An empty one counts as unset, as in etcd. */
export function variablesWith(prefixes: readonly string[], environment: Environment): readonly (readonly [string, string])[] {
	return Object.entries(environment).flatMap(([name, value = '']) => {
		// An environment file that was saved on Windows leaves a carriage return in each value.
		const text = value.replace(/\r$/, '');
		return text !== '' && prefixes.some((prefix) => name.startsWith(prefix)) ? [[name, text] as const] : [];
	});
}
