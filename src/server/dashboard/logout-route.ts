/**
 * GET /dashboard/logout makes a browser forget its password, for which HTTP Basic has no message. The page requests this path with a placeholder
 * user. The browser responds to the challenge with that user, which replaces the stored one, and discards it when it is refused in turn.
 */
import { LOGGED_OUT_USER } from '../../status/dashboard-requests.ts';
import { readBasic } from '../auth/http-users.ts';
import { BASIC_CHALLENGE } from '../http/basic-credentials.ts';
import { type HttpRoute, methodRoute, sendText } from '../http/router.ts';

export const logoutRoute: HttpRoute = methodRoute('GET', '/dashboard/logout', ({ headers }, response) => {
	// A second challenge would make the browser prompt for a password.
	const isReplaced = readBasic(headers.authorization ?? '')?.name === LOGGED_OUT_USER;
	sendText(response, 401, isReplaced ? 'logged out\n' : 'not logged out yet\n', isReplaced ? {} : { 'WWW-Authenticate': BASIC_CHALLENGE });
});
