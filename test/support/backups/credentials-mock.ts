/** A mock of AWS STS and of the EKS Pod Identity agent, with a rule that makes the bucket mock accept only the credentials that it has issued. */
import { createHmac, hash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import http, { type IncomingMessage, type ServerResponse } from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after } from 'node:test';
import { makeTempDirectory } from '../cleanup.ts';
import type { CertificateFiles } from '../network/test-pki.ts';
import { type BucketRequest, type BucketRule, refusal } from './bucket-mock.ts';

export interface Session {
	readonly id: string;
	readonly secret: string;
	readonly token: string;
	isExpired: boolean;
}

export interface CredentialsRequest {
	readonly url: string;
	/** The form that was sent to STS. Empty for the agent. */
	readonly form: Readonly<Record<string, string>>;
	readonly token: string;
}

/** Returns true if it has handled the request. Otherwise the mock issues credentials. */
export type CredentialsRule = (request: CredentialsRequest, response: ServerResponse) => boolean;

export interface CredentialsMock {
	/** The variables of both web-identity and pod-identity. */
	readonly environment: Readonly<Record<string, string>>;
	readonly tokenFile: string;
	readonly requests: readonly CredentialsRequest[];
	readonly sessions: readonly Session[];
	readonly issue: () => Session;
	readonly authenticate: BucketRule;
}

/** Every secret and token of the mock contains this text, so a test can search output for all of them. */
export const SECRET_MARK = 'MustNotLeak';
export const ROLE = 'arn:aws:iam::123456789012:role/quorate-backups';
const LIFETIME_MS = 3_600_000;

/** The server runs until the test ends. */
export async function startCredentialsMock(rule: CredentialsRule = () => false, tls: CertificateFiles | null = null): Promise<CredentialsMock> {
	const requests: CredentialsRequest[] = [];
	const sessions: Session[] = [];
	const issue = (): Session => {
		const n = sessions.length;
		const session = { id: `ASIA${n}`, secret: `se/cr+et${SECRET_MARK}${n}`, token: `to/k+en${SECRET_MARK}${n}==`, isExpired: false };
		sessions.push(session);
		return session;
	};
	const listener = async (incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> => {
		const form = Object.fromEntries(new URLSearchParams(await text(incoming)));
		const request = { url: incoming.url ?? '', form, token: form['WebIdentityToken'] ?? incoming.headers.authorization ?? '' };
		requests.push(request);
		if (!rule(request, outgoing)) {
			outgoing.end(credentialsBody(incoming.method === 'POST', issue(), Date.now() + LIFETIME_MS));
		}
	};
	const server =
		tls === null ? http.createServer(listener) : https.createServer({ cert: readFileSync(tls.cert), key: readFileSync(tls.key) }, listener);
	await once(server.listen(0, '127.0.0.1'), 'listening');
	after(() => server.close().closeAllConnections());
	const endpoint = `${tls === null ? 'http' : 'https'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
	const tokenFile = join(makeTempDirectory('identity'), 'token');
	writeFileSync(tokenFile, `first${SECRET_MARK}\n`);
	const environment = {
		AWS_ROLE_ARN: ROLE,
		AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile,
		AWS_ENDPOINT_URL_STS: endpoint,
		AWS_CONTAINER_CREDENTIALS_FULL_URI: `${endpoint}/v1/credentials`,
		AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: tokenFile,
	};
	return { environment, tokenFile, requests, sessions, issue, authenticate: authenticator(sessions) };
}

export function credentialsBody(isSts: boolean, { id, secret, token }: Session, expiresAt: number): string {
	const expiration = new Date(expiresAt).toISOString();
	if (!isSts) {
		return JSON.stringify({ AccessKeyId: id, SecretAccessKey: secret, Token: token, AccountId: '123456789012', Expiration: expiration });
	}
	// An XML writer may escape any character, and may put white space around the text.
	return `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials>
		<SessionToken>\n${token.replace('+', '&#43;').replace('/', '&#x2F;')}\n</SessionToken><SecretAccessKey>${secret}</SecretAccessKey>
		<Expiration>${expiration}</Expiration><AccessKeyId>${id}</AccessKeyId>
		</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`;
}

function authenticator(sessions: readonly Session[]): BucketRule {
	return (request, serve) => {
		const [, id, scope = '', signed = '', signature] =
			/Credential=(\w+)\/(\S+), SignedHeaders=(\S+), Signature=(\w+)/.exec(request.headers.authorization ?? '') ?? [];
		const session = sessions.find((each) => each.id === id);
		if (session === undefined || request.headers['x-amz-security-token'] !== session.token) {
			return refusal(403, 'InvalidAccessKeyId');
		}
		if (!signed.includes('x-amz-security-token') || signature !== signatureOf(request, { scope, signed, secret: session.secret })) {
			return refusal(403, 'SignatureDoesNotMatch');
		}
		const expired = `<Error><Code>ExpiredToken</Code><Message>${session.token} has expired</Message><Token-0>${session.token}</Token-0></Error>`;
		return session.isExpired ? { status: 400, body: expired } : serve();
	};
}

/** AWS Signature Version 4, computed from the request as it was received. */
function signatureOf({ method, path, query, headers }: BucketRequest, given: Readonly<Record<'scope' | 'signed' | 'secret', string>>): string {
	const { scope, signed, secret } = given;
	const parameters = [...query.keys()].sort().map((name) => `${name}=${encodeURIComponent(query.get(name) ?? '')}`);
	const lines = signed.split(';').map((name) => `${name}:${headers[name]}\n`);
	const canonical = [method, path, parameters.join('&'), lines.join(''), signed, headers['x-amz-content-sha256']].join('\n');
	const toSign = ['AWS4-HMAC-SHA256', headers['x-amz-date'], scope, hash('sha256', canonical)].join('\n');
	const mac = (key: Buffer, data: string): Buffer => createHmac('sha256', key).update(data).digest();
	return [...scope.split('/'), toSign].reduce(mac, Buffer.from(`AWS4${secret}`)).toString('hex');
}
