/** The values by which a member recognizes the requests of the dashboard's page. */

/** Marks the requests of the page's script. A refusal then has no challenge, because the browser would prompt for a password at each request. */
export const SCRIPT_HEADER = { name: 'quorate-client', value: 'dashboard' } as const;

/** The user name with which the page replaces the credentials that the browser has stored (server/dashboard/logout-route.ts). */
export const LOGGED_OUT_USER = 'logged-out';
