/** What a member reports to the dashboard's page about its login. The browser holds the password or the certificate, and the page sees neither. */

/** The data of the `login` event, which precedes the first state on the page's event stream, and is repeated when it changes. */
export interface DashboardLogin {
	/** Null if the member requires no login. */
	readonly user: { readonly name: string; readonly method: 'password' | 'certificate' | 'token' } | null;
	/** True if the states lack what only the root role may see (server/dashboard/redaction.ts). */
	readonly isRedacted: boolean;
}
