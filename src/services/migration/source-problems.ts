/** Explains what is wrong with the --source flags, before and after an attempt to use them. */
import { createSecureContext } from 'node:tls';
import { reasonOf } from '../../base/reason.ts';
import { type SourceOptions, tlsOf } from './source.ts';

type GivenSource = Pick<SourceOptions, 'endpoints' | 'credentials'>;

const ENDPOINTS_MAX = 16;
const UNTRUSTED = /unable to verify|unable to get .*issuer|self-signed certificate|certificate signature failure/;
const NOT_GRPC = /Protocol error|expected a gRPC response|no application protocol|closed before the server responded/;

/** Returns null if the flags are valid. Contacts no server. */
export function problemOfSource({ endpoints, credentials }: GivenSource): string | null {
	if (endpoints.length === 0 || endpoints.length > ENDPOINTS_MAX || new Set(endpoints).size < endpoints.length) {
		return `--source has ${endpoints.length} URLs: it must have 1 to ${ENDPOINTS_MAX}, all different`;
	}
	for (const endpoint of endpoints) {
		if (endpoint.includes('@')) {
			return '--source must not contain a user or password: use --source-user';
		}
		if (!URL.canParse(endpoint) || !/^https?:\/\/[^/?#]+\/?$/.test(endpoint)) {
			return `--source=${endpoint}: must be http://HOST:PORT or https://HOST:PORT`;
		}
	}
	try {
		createSecureContext(tlsOf(credentials));
	} catch (error) {
		return `--source-cert and --source-key must be a matching pair in PEM format: ${reasonOf(error)}`;
	}
	return null;
}

/** Returns the error's reason, with the flag that would fix it. */
export function explainSourceError(error: unknown, { endpoints, credentials: { ca, cert } }: GivenSource): string {
	// Node's own advice is about its command line, which the operator does not control.
	const reason = reasonOf(error).replace(/; if the root CA is installed locally.*/, '');
	if (/(etcdserver|auth): (permission denied|user name is empty)/.test(reason)) {
		return `${reason}; --source-user, or the name in --source-cert, must have the root role`;
	}
	if (UNTRUSTED.test(reason)) {
		return `${reason}; --source-cacert must be the CA that has signed the certificates of etcd's members`;
	}
	const missing = [...(ca === '' ? ['--source-cacert'] : []), ...(cert === '' ? ['--source-cert and --source-key'] : [])];
	const advice = [
		...(NOT_GRPC.test(reason) ? ["--source must have etcd's client URLs (usually port 2379), not its peer URLs, and the right scheme"] : []),
		...(missing.length > 0 && endpoints.some((url) => url.startsWith('https:')) ? [`TLS may need ${missing.join(', ')}`] : []),
	];
	return [reason, ...advice].join('; ');
}
