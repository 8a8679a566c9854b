/** Computes the TLS files and options of a member that joins with a token. Combines the cluster's settings with those stored for the token. */
import type { Admission, JoinCertificates, PortTrust } from '../../base/invitations.ts';
import { JOINED_FILES, type JoinedFile } from '../../storage/data-dir/joined-file.ts';

type Options = Readonly<Record<string, string>>;
type Files = Partial<Record<JoinedFile, string>>;

export interface JoinMaterial {
	/** The settings sent by the member that handled the join request. */
	readonly admission: Pick<Admission, 'options' | 'security'>;
	/** The member's name and URLs, as given to the command that created the token. */
	readonly options: Options;
	/** From the `quorate pki` directory, or null if the token was created without one. */
	readonly certificates: JoinCertificates | null;
	/** True if the responding member's TLS certificate was verified. If false, `certificates.authority` takes precedence over that member's CAs. */
	readonly isVerified: boolean;
}

export interface ResolvedSecurity {
	/** Options that name a file refer to the keys of `files`. */
	readonly options: Options;
	readonly files: Files;
}

const PORTS = {
	client: { prefix: '', urls: 'advertise-client-urls', crl: 'client-crl-file', rules: ['client-cert-allowed-cn', 'client-cert-allowed-hostname'] },
	peer: { prefix: 'peer-', urls: 'initial-advertise-peer-urls', crl: 'peer-crl-file', rules: ['peer-cert-allowed-cn', 'peer-cert-allowed-hostname'] },
} as const;
type Port = keyof typeof PORTS;
/** These options are not inherited directly. They are set only if the member uses TLS. */
const PORT_OPTIONS = /client-cert-auth$|-allowed-|auto-tls$|^renew-certificates$/;
const PEM_BLOCK = /-----BEGIN [^-]+-----[^-]+-----END [^-]+-----\n?/g;

export function resolveSecurity(material: JoinMaterial): ResolvedSecurity {
	const { admission, options, certificates } = material;
	const inherited = { ...admission.options, ...admission.security.options };
	const [client, peer] = [trustOf('client', material), trustOf('peer', material)];
	// The client and peer ports share one CA file and one revocation list if the contents match, so there are fewer files to update.
	const isOwn = (kind: keyof PortTrust): boolean => client[kind] !== null && peer[kind] !== null && client[kind] !== peer[kind];
	const clientFiles = {
		authorities: isOwn('authorities') ? JOINED_FILES.clientAuthority : JOINED_FILES.authority,
		revocations: isOwn('revocations') ? JOINED_FILES.clientRevocations : JOINED_FILES.revocations,
	};
	const peerFiles = { authorities: JOINED_FILES.authority, revocations: JOINED_FILES.revocations };
	const contents = [
		[JOINED_FILES.key, certificates?.key ?? null],
		[JOINED_FILES.certificate, certificates?.certificate ?? null],
		[peerFiles.authorities, peer.authorities],
		[peerFiles.revocations, peer.revocations],
		[clientFiles.authorities, client.authorities],
		[clientFiles.revocations, client.revocations],
	] as const;
	return {
		options: {
			...Object.fromEntries(Object.entries(inherited).filter(([name]) => !PORT_OPTIONS.test(name))),
			...withOwnHosts(inherited, options),
			...options,
			...(certificates === null ? {} : { 'renew-certificates': inherited['renew-certificates'] ?? 'false' }),
			...portOptions('client', material, { trust: client, files: clientFiles }),
			...portOptions('peer', material, { trust: peer, files: peerFiles }),
		},
		files: Object.fromEntries(contents.filter(([, content]) => content !== null)),
	};
}

function isSecure(port: Port, { options }: JoinMaterial): boolean {
	return (options[PORTS[port].urls] ?? '').split(',').some((url) => url.startsWith('https:'));
}

/** If the member has a certificate from `quorate pki`, its peer port always requires certificates. All other cases follow the responding member. */
function requiresCertificate(port: Port, { admission, certificates }: JoinMaterial): boolean {
	return admission.options[`${PORTS[port].prefix}client-cert-auth`] === 'true' || (port === 'peer' && certificates !== null);
}

function trustOf(port: Port, material: JoinMaterial): PortTrust {
	const { admission, certificates, isVerified } = material;
	if (!isSecure(port, material) || !requiresCertificate(port, material)) {
		return { authorities: null, revocations: null };
	}
	const theirs = admission.security[port];
	const sealed = certificates?.authority ?? null;
	const authorities = isVerified || sealed === null ? (theirs.authorities ?? sealed) : sealed;
	// Add the list from `quorate pki`. The responding member's list may be older.
	const issued = certificates?.revocations;
	const needsIssued = issued !== undefined && issued.count > 0;
	const blocks = `${theirs.revocations ?? ''}${needsIssued ? issued.pem : ''}`.match(PEM_BLOCK);
	return { authorities, revocations: blocks === null ? null : [...new Set(blocks)].join('') };
}

interface Trusted {
	readonly trust: PortTrust;
	readonly files: Readonly<Record<keyof PortTrust, JoinedFile>>;
}

function portOptions(port: Port, material: JoinMaterial, { trust, files }: Trusted): Options {
	if (!isSecure(port, material)) {
		return {};
	}
	const { prefix, crl, rules } = PORTS[port];
	const { admission, certificates } = material;
	const theirs = admission.security.options;
	const pick = (names: readonly string[]): Options => Object.fromEntries(Object.entries(theirs).filter(([name]) => names.includes(name)));
	const own =
		certificates === null
			? pick([`${prefix}auto-tls`])
			: { [`${prefix}cert-file`]: JOINED_FILES.certificate, [`${prefix}key-file`]: JOINED_FILES.key };
	if (!requiresCertificate(port, material)) {
		return own;
	}
	return {
		...own,
		// On the client port, this flag also maps a certificate's common name to a user. Setting only a CA file does not enable that mapping.
		[`${prefix}client-cert-auth`]: port === 'client' ? (theirs['client-cert-auth'] ?? 'true') : 'true',
		...(trust.authorities === null ? {} : { [`${prefix}trusted-ca-file`]: files.authorities }),
		...(trust.revocations === null ? {} : { [crl]: files.revocations }),
		...pick(rules),
	};
}

/** Adds this member's host names, which the inherited --host-whitelist lacks. */
function withOwnHosts(inherited: Options, options: Options): Options {
	const listed = inherited['host-whitelist'];
	if (listed === undefined) {
		return {};
	}
	const urls = (options['advertise-client-urls'] ?? '').split(',').filter((url) => URL.canParse(url));
	const own = urls.map((url) => new URL(url).hostname.replace(/^\[(.*)\]$/, '$1'));
	return { 'host-whitelist': [...new Set([...listed.split(','), ...own])].join() };
}
