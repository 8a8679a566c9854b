/**
 * NODE_TLS_REJECT_UNAUTHORIZED=0 makes Node accept any server, even if a CA is configured. Node reads it for each connection, including those of
 * `fetch` and of npm packages. Only quorate's own flags may turn verification off.
 */

/** Also covers the threads and child processes that are started later. */
export function ignoreTlsVariable(): void {
	delete process.env['NODE_TLS_REJECT_UNAUTHORIZED'];
}
