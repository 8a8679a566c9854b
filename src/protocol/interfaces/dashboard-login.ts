/** What the dashboard's page and a member exchange about the login. The browser holds the password or the certificate, and the page sees neither. */

/** The data of the `login` event, which precedes the first state on the page's event stream, and is repeated when it changes. */
export interface DashboardLogin {
	/** Null if the member requires no login. */
	readonly user: { readonly name: string; readonly method: 'password' | 'certificate' | 'token' } | null;
	/** True if the states lack what only the root role may see (server/dashboard/redaction.ts). */
	readonly isRedacted: boolean;
}

/** Marks the requests of the page's script. A refusal then has no challenge, because the browser would prompt for a password at each request. */
export const SCRIPT_HEADER = { name: 'quorate-client', value: 'dashboard' } as const;

/** The user name with which the page replaces the credentials that the browser has stored (server/dashboard/logout-route.ts). */
export const LOGGED_OUT_USER = 'logged-out';
