/** Maps gRPC errors to HTTP responses. Error bodies contain the fields of current grpc-gateway, plus those that etcd 3.3-3.5 clients read. */

import { STATUS_CODES } from 'node:http';
import { GRPC, splitAdvice } from '../../base/error-codes.ts';
import { ADVICE_LOCALE, ADVICE_TYPE } from '../../protocol/etcdpb/status-details.ts';

export interface Failure {
	readonly status: number;
	readonly message: string;
}

const HTTP_STATUS: ReadonlyMap<number, number> = new Map([
	[GRPC.ok, 200],
	[GRPC.canceled, 499],
	[GRPC.invalidArgument, 400],
	[GRPC.outOfRange, 400],
	[GRPC.failedPrecondition, 400],
	[GRPC.notFound, 404],
	[GRPC.permissionDenied, 403],
	[GRPC.unauthenticated, 401],
	[GRPC.resourceExhausted, 429],
	[GRPC.unimplemented, 501],
	[GRPC.unavailable, 503],
	[GRPC.deadlineExceeded, 504],
	// AlreadyExists and Aborted, which etcd itself never returns.
	[6, 409],
	[10, 409],
]);

export function httpStatusOf(status: number): number {
	return HTTP_STATUS.get(status) ?? 500;
}

/** The body of an error response. */
export function failureBody({ status, message }: Failure): string {
	const { text, details } = toJson(message);
	return `{"error":${text},"code":${status},"message":${text}${details}}`;
}

/** The last line of a stream that failed. */
export function failureLine({ status, message }: Failure): string {
	const http = httpStatusOf(status);
	const { text, details } = toJson(message);
	const httpText = http === 499 ? 'Client Closed Request' : STATUS_CODES[http];
	return `{"error":{"code":${status},"message":${text},"grpc_code":${status},"http_code":${http},"http_status":"${httpText}"${details}}}`;
}

/** `details` is the field with the advice and a comma before it, or empty. */
function toJson(message: string): { readonly text: string; readonly details: string } {
	const { text, advice } = splitAdvice(message);
	const details = advice === '' ? '' : `,"details":${JSON.stringify([{ '@type': ADVICE_TYPE, locale: ADVICE_LOCALE, message: advice }])}`;
	return { text: JSON.stringify(text), details };
}

/** Matches the retry hint in the error texts for tenant limits and overload. */
const RETRY_HINT = /try again in (\d+) s\b/;

/** A 401 requires WWW-Authenticate (RFC 9110, 11.6.1). As in grpc-gateway, its value is the error message, reduced to printable ASCII. */
export function failureHeaders({ status, message }: Failure): Readonly<Record<string, string>> {
	const seconds = status === GRPC.resourceExhausted ? RETRY_HINT.exec(message)?.[1] : undefined;
	if (seconds !== undefined) {
		return { 'Retry-After': seconds };
	}
	return status === GRPC.unauthenticated ? { 'WWW-Authenticate': message.replace(/[^\x20-\x7e]/g, '?') } : {};
}
