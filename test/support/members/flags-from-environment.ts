/**
 * Parses QUORATE_FLAGS ("--a=b --c=d", or empty): default flags for the servers that a test starts, which the test's own flags override. It allows
 * running a suite against another server configuration.
 */
export function flagsFromEnvironment(): Readonly<Record<string, string>> | null {
	const given = process.env['QUORATE_FLAGS'];
	if (given === undefined) {
		return null;
	}
	return Object.fromEntries(Array.from(given.matchAll(/--([a-z0-9-]+)=(\S+)/g), ([, name, value]) => [name, value]));
}
