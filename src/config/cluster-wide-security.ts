/** The security options that a new member inherits when it joins with --join-token. */
import type { Config } from './config.ts';
import { goNameOfCipher } from './security-check.ts';
import type { AuthSettings } from './settings/auth.ts';

type Options = Readonly<Record<string, string>>;

/** Returns the inherited options by name, omitting empty values. The contents of the CA files and revocation lists are sent separately. */
export function clusterWideSecurity({ clientTls, peerTls, auth, access, enableGrpcGateway, enableV2 }: Config): Options {
	return withoutEmpty({
		'client-cert-auth': String(auth.namesByCertificate),
		'client-cert-allowed-cn': clientTls.allowedNames.join(),
		'client-cert-allowed-hostname': clientTls.allowedHosts.join(),
		'auto-tls': clientTls.isSelfSigned ? 'true' : '',
		'peer-client-cert-auth': String(peerTls.requiresCertificate),
		'peer-cert-allowed-cn': peerTls.allowedNames.join(),
		'peer-cert-allowed-hostname': peerTls.allowedHosts.join(),
		'peer-auto-tls': peerTls.isSelfSigned ? 'true' : '',
		'peer-skip-client-san-verification': String(!peerTls.checksAddress),
		'tls-min-version': clientTls.minVersion.replace('v', ''),
		'tls-max-version': clientTls.maxVersion === 'TLSv1.2' ? 'TLS1.2' : '',
		'cipher-suites': clientTls.ciphers.map(goNameOfCipher).join(),
		'auth-token-ttl': auth.token.kind === 'simple' ? String(auth.token.ttlSeconds) : '',
		'bcrypt-cost': String(auth.bcryptCost),
		cors: access.origins.join(),
		'host-whitelist': access.hosts.join(),
		'enable-grpc-gateway': String(enableGrpcGateway),
		'enable-v2': enableV2 && !auth.v2AnonymousAccess ? '' : String(enableV2),
	});
}

/** Returns the options whose files an operator must copy to a new member. They contain paths, never secrets. */
export function localOptions({ auth, backups }: Config): Options {
	return withoutEmpty({
		'auth-token': tokenText(auth.token),
		'backup-key-file': backups?.keyFile ?? '',
		'backup-s3-credentials-file': backups?.s3CredentialsFile ?? '',
	});
}

function tokenText(token: AuthSettings['token']): string {
	if (token.kind === 'simple') {
		return '';
	}
	const parts = withoutEmpty({
		'sign-method': token.signMethod,
		'pub-key': token.publicKey,
		'priv-key': token.privateKey,
		ttl: `${token.ttlMs / 1_000}s`,
	});
	return ['jwt', ...Object.entries(parts).map(([name, value]) => `${name}=${value}`)].join();
}

function withoutEmpty(options: Options): Options {
	return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== ''));
}
