/** Sends HTTP requests to the member that serves the page. Error responses, which are often not JSON, are converted to a message. */
import { request } from './request.ts';

const HTTP_FORBIDDEN = 403;
const HTTP_HEADERS_TOO_LARGE = 431;
const PERMISSION_DENIED = 'permission denied';
const PERMISSION_HINT = 'Permission denied for the current user. Enter a prefix that this user can read, such as /app/.';

/** Returns the parsed response, or an error message as a string. */
export async function fetchJson<T extends object>(path: string, init?: RequestInit): Promise<T | string> {
	try {
		const response = await request(path, init);
		return parseResponse<T>(response.status, await response.text());
	} catch (error) {
		return `no response from the member: ${String(error)}`;
	}
}

/** The fields of an error response. Dashboard routes set `error`, and the v2 API sets `message` and `cause`. */
interface ErrorBody {
	readonly error?: string;
	readonly message?: string;
	readonly cause?: string;
}

export function parseResponse<T extends object>(status: number, text: string): T | string {
	const body = parse<T & ErrorBody>(text);
	if (body !== null && status < 300 && body.error === undefined) {
		return body;
	}
	if (status === HTTP_FORBIDDEN && text.includes(PERMISSION_DENIED)) {
		return PERMISSION_HINT;
	}
	if (status === HTTP_HEADERS_TOO_LARGE) {
		return 'a key or prefix is too long for the dashboard: use quorate ctl get';
	}
	return errorTextOf(status, text);
}

export function errorTextOf(status: number, text: string): string {
	const body = parse<ErrorBody>(text);
	// An HTML body comes from a proxy, not from the member, so it is not shown.
	const message = body === null ? text.trim().replace(/^<.*/s, '') : [body.error ?? body.message, body.cause].filter(Boolean).join(': ');
	return message === '' ? `request failed with HTTP status ${status}` : message;
}

function parse<T>(text: string): T | null {
	try {
		const value: unknown = JSON.parse(text);
		return typeof value === 'object' ? (value as T | null) : null;
	} catch {
		return null;
	}
}
