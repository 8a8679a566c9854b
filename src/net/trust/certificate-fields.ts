/**
 * Reads the fields that chain verification needs, and that Node does not expose, from a certificate that OpenSSL has parsed (RFC 5280, section 4).
 * Object identifiers, algorithms and names are kept as the hex of their DER content, because they are only compared.
 */
import type { X509Certificate } from 'node:crypto';
import { childrenOf, contentOf, type Element, elementsIn, hexOf, requireValid, TAG } from './der.ts';

export interface Extension {
	readonly isCritical: boolean;
	readonly value: Buffer;
}

export interface Certificate {
	readonly x509: X509Certificate;
	readonly isVersion1: boolean;
	readonly subject: string;
	readonly issuer: string;
	readonly signatureAlgorithm: string;
	readonly keyAlgorithm: string;
	readonly key: string;
	readonly extensions: ReadonlyMap<string, Extension>;
	readonly alternativeNames: readonly Element[];
	/** The extended key usages. Null if the certificate does not restrict them. */
	readonly usages: readonly string[] | null;
	/** The number of CAs that may follow this one in a chain. */
	readonly pathLengthMax: number;
}

export const EXTENSION = {
	subjectKeyId: '551d0e',
	keyUsage: '551d0f',
	alternativeNames: '551d11',
	basicConstraints: '551d13',
	nameConstraints: '551d1e',
	crlDistributionPoints: '551d1f',
	policies: '551d20',
	policyMappings: '551d21',
	authorityKeyId: '551d23',
	policyConstraints: '551d24',
	extendedKeyUsage: '551d25',
	inhibitAnyPolicy: '551d36',
	authorityInfoAccess: '2b06010505070101',
} as const;

/** The tags of a GeneralName. */
export const NAME = { email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87 } as const;

const VERSION_TAG = 0xa0;
const VERSION_3 = '020102';
const EXTENSIONS_TAG = 0xa3;
const PRINTABLE_STRING = 0x13;
const NUMERIC_STRING = 0x12;
const IA5_STRING = 0x16;
/** UTF8String, T61String and BMPString, whose content OpenSSL has validated. */
const UNICODE_STRINGS = [0x0c, 0x14, 0x1e];
const ASCII = /^[ -~]*$/;
const ALPHABETS: ReadonlyMap<number, RegExp> = new Map([
	[PRINTABLE_STRING, /^[a-z\d &'()*+,./:=?-]*$/i],
	[NUMERIC_STRING, /^[\d ]*$/],
	[IA5_STRING, ASCII],
]);
/** A subset of the URIs that Go parses: a scheme, and then either a host and path, or an opaque part as in a URN. */
const URI = /^[a-z][a-z\d+.-]*:(\/\/[\w-]+(\.[\w-]+)*(:\d+)?(?=\/|$)|(?!\/\/))([!-$&-~]|%[\da-f]{2})*$/i;

/** Throws if the certificate is malformed. Go's parser is stricter than OpenSSL's, so this includes fields that verification does not use. */
export function readCertificate(x509: X509Certificate): Certificate {
	const fields = childrenOf(childrenOf(elementsIn(x509.raw)[0])[0]);
	const isVersion1 = fields[0]?.tag !== VERSION_TAG;
	const [serial, algorithm, issuer, , subject, keyInfo, ...optional] = isVersion1 ? fields : fields.slice(1);
	requireValid(isVersion1 ? optional.length === 0 : hexOf(fields[0], VERSION_TAG) === VERSION_3, 'version');
	requireValid(contentOf(serial, TAG.integer).readInt8() >= 0, 'serial number');
	const [keyAlgorithm, key] = childrenOf(keyInfo);
	const extensions = readExtensions(optional.find(({ tag }) => tag === EXTENSIONS_TAG));
	validateUnusedExtensions(extensions);
	const alternativeNames = listIn(extensions, EXTENSION.alternativeNames) ?? [];
	requireValid(alternativeNames.every(isValidAlternativeName), 'subject alternative name');
	return {
		x509,
		isVersion1,
		subject: readName(subject),
		issuer: readName(issuer),
		signatureAlgorithm: hexOf(algorithm, TAG.sequence),
		keyAlgorithm: hexOf(keyAlgorithm, TAG.sequence),
		key: hexOf(key, TAG.bitString),
		extensions,
		alternativeNames,
		usages: listIn(extensions, EXTENSION.extendedKeyUsage)?.map((usage) => hexOf(usage, TAG.oid)) ?? null,
		pathLengthMax: isVersion1 ? Number.POSITIVE_INFINITY : readPathLength(listIn(extensions, EXTENSION.basicConstraints) ?? []),
	};
}

/** Returns the elements of an extension whose value is a sequence, or null if the extension is absent. */
export function listIn(extensions: Certificate['extensions'], id: string): readonly Element[] | null {
	const extension = extensions.get(id);
	return extension === undefined ? null : childrenOf(elementsIn(extension.value)[0]);
}

function readExtensions(field: Element | undefined): Certificate['extensions'] {
	const extensions = new Map<string, Extension>();
	for (const extension of field === undefined ? [] : childrenOf(childrenOf(field, EXTENSIONS_TAG)[0])) {
		const parts = childrenOf(extension);
		const id = hexOf(parts[0], TAG.oid);
		requireValid(!extensions.has(id), 'repetition of an extension');
		extensions.set(id, { isCritical: parts.length > 2 && readBoolean(parts[1]), value: contentOf(parts.at(-1), TAG.octetString) });
	}
	return extensions;
}

function validateUnusedExtensions(extensions: Certificate['extensions']): void {
	const hasTag = (id: string, tag: number): boolean => {
		const extension = extensions.get(id);
		return extension === undefined || elementsIn(extension.value)[0]?.tag === tag;
	};
	const isListOfSequences = (id: string): boolean => (listIn(extensions, id) ?? []).every((entry) => childrenOf(entry).length > 0);
	requireValid(hasTag(EXTENSION.keyUsage, TAG.bitString), 'key usage');
	requireValid(hasTag(EXTENSION.subjectKeyId, TAG.octetString) && hasTag(EXTENSION.authorityKeyId, TAG.sequence), 'key identifier');
	requireValid(isListOfSequences(EXTENSION.authorityInfoAccess), 'authority information access');
	requireValid(isListOfSequences(EXTENSION.crlDistributionPoints), 'CRL distribution point');
	const policies = (listIn(extensions, EXTENSION.policies) ?? []).map((policy) => hexOf(childrenOf(policy)[0], TAG.oid));
	requireValid(new Set(policies).size === policies.length, 'repetition of a policy');
}

function readBoolean(element: Element | undefined): boolean {
	const hex = hexOf(element, TAG.boolean);
	requireValid(hex === '00' || hex === 'ff', 'encoding');
	return hex === 'ff';
}

function readPathLength(constraints: readonly Element[]): number {
	const hasCaFlag = constraints[0]?.tag === TAG.boolean;
	const isCa = hasCaFlag && readBoolean(constraints[0]);
	const limit = constraints[hasCaFlag ? 1 : 0];
	if (limit === undefined) {
		return isCa ? Number.POSITIVE_INFINITY : 0;
	}
	const bytes = contentOf(limit, TAG.integer);
	const length = bytes.readIntBE(0, bytes.length);
	requireValid(length >= 0, 'path length');
	return length;
}

function readName(name: Element | undefined): string {
	for (const attribute of childrenOf(name).flatMap((set) => childrenOf(set, TAG.set))) {
		const [, value] = childrenOf(attribute);
		requireValid(value !== undefined, 'name');
		requireValid(ALPHABETS.get(value.tag)?.test(value.content.toString('latin1')) ?? UNICODE_STRINGS.includes(value.tag), 'name');
	}
	return hexOf(name, TAG.sequence);
}

function isValidAlternativeName({ tag, content }: Element): boolean {
	if (tag === NAME.ip) {
		return content.length === 4 || content.length === 16;
	}
	const text = content.toString('latin1');
	if (tag === NAME.uri) {
		return URI.test(text);
	}
	return (tag !== NAME.dns && tag !== NAME.email) || ASCII.test(text);
}
