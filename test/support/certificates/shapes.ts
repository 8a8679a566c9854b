/**
 * Certificate chains on which Go and OpenSSL could disagree, with the expected results. The CAs of different shapes do not affect each other, so one
 * CA file, and therefore one server, can judge all shapes.
 */
import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeTempDirectory } from '../cleanup.ts';
import { der, ecKeys, type Forged, forge, forgeCrl, nameOf, oid, sequence, type Template, TRUE } from './forge.ts';

/** Who presents the certificate. A `server` is dialed by a client, which has no CRL. A `dialedPeer` is dialed by a member. */
export type Role = 'client' | 'dialingPeer' | 'server' | 'dialedPeer';

export interface Shape {
	readonly name: string;
	/** Only etcd accepts an `etcdOnly` shape. A `tolerated` shape is rejected by etcd, but quorate has always accepted it. */
	readonly kind: 'valid' | 'invalid' | 'etcdOnly' | 'tolerated';
	/** The roles to which `kind` applies, by default all. In the other roles, the shape is valid. */
	readonly roles?: readonly Role[];
	readonly anchors: readonly Forged[];
	/** What is presented, starting with the leaf. */
	readonly chain: readonly [Forged, ...Forged[]];
}

/** A way to issue certificates that Go accepts and OpenSSL rejects. Without `anchors`, the CA file holds the leaf. */
interface Layout {
	readonly issuer: Forged;
	readonly anchors?: readonly Forged[];
	readonly template?: Template;
}

const KEY_USAGE = '!2.5.29.15';
const NAMES = '2.5.29.17';
const BASIC_CONSTRAINTS = '!2.5.29.19';
const USAGES = '2.5.29.37';
const SERVER = oid('1.3.6.1.5.5.7.3.1');
const CLIENT = oid('1.3.6.1.5.5.7.3.2');
const LOOPBACK = der(0x87, [127, 0, 0, 1]);
const LOCALHOST = der(0x82, 'localhost');
const EXPIRED: Template = { days: [-9, -1] };
const DIALING: readonly Role[] = ['client', 'dialingPeer'];
const DIALED: readonly Role[] = ['server', 'dialedPeer'];
const WITH_CRL: readonly Role[] = [...DIALING, 'dialedPeer'];
const RSA = generateKeyPairSync('rsa', { modulusLength: 2_048 });
const LEAF_KEYS = ecKeys();

const revoked: Forged[] = [];
/** In no CA file. */
const outerRoot = authority(null);
const intermediate = authority(outerRoot);
const sibling = authority(outerRoot);
const root = authority(null);

export const KUBERNETES_SHAPES = ['only an intermediate CA', 'a key usage without digitalSignature', "the CA's subject"] as const;
export const SHAPES: readonly Shape[] = [
	...Object.entries(layouts()).flatMap(([name, layout]) => variantsOf(name, layout)),
	...[root, intermediate].flatMap((anchor) =>
		[...leafShapes(anchor), ...issuerShapes(anchor), ...constrainedShapes(anchor), ...disputedShapes(anchor)].map(
			([name, kind, chain, roles]): Shape => ({
				name: `under ${anchor === root ? 'a root' : 'an intermediate'} CA: ${name}`,
				kind,
				anchors: [anchor],
				chain,
				...(roles === undefined ? {} : { roles }),
			}),
		),
	),
	...anchorShapes(),
];

const directory = makeTempDirectory('shapes');
let files = 0;
export const CRL_FILE = write(forgeCrl(root, revoked));
export const ALL_ANCHORS_FILE = write(bundleOf([...new Set(SHAPES.flatMap(({ anchors }) => anchors))]));

export function isAccepted({ kind, roles }: Shape, role: Role, by: 'etcd' | 'quorate'): boolean {
	return roles?.includes(role) === false || kind === 'valid' || kind === (by === 'etcd' ? 'etcdOnly' : 'tolerated');
}

export function shapeNamed(name: string): Shape {
	const shape = SHAPES.find((each) => each.name === name);
	if (shape === undefined) {
		throw new Error(`no shape is named ${name}`);
	}
	return shape;
}

export function pemOf({ chain, anchors }: Pick<Shape, 'chain' | 'anchors'>): Readonly<Record<'cert' | 'key' | 'ca', string>> {
	return { cert: bundleOf(chain), key: chain[0].keys.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(), ca: bundleOf(anchors) };
}

/** Writes new files on each call. */
export function filesOf(shape: Pick<Shape, 'chain' | 'anchors'>): Readonly<Record<'cert' | 'key' | 'ca', string>> {
	const { cert, key, ca } = pemOf(shape);
	return { cert: write(cert), key: write(key), ca: write(ca) };
}

function layouts(): Readonly<Record<string, Layout>> {
	const underRoot = (template: Template): Layout => ({ issuer: root, anchors: [root], template });
	const expiredRoot = authority(null, EXPIRED);
	const survivor = authority(expiredRoot);
	const older = authority(null);
	const newer = authority(null, { subject: older.subject });
	const identified = authority(null, { extensions: { '2.5.29.14': der(0x04, [1]) } });
	return {
		[KUBERNETES_SHAPES[0]]: { issuer: intermediate, anchors: [intermediate] },
		[KUBERNETES_SHAPES[1]]: underRoot({ keys: RSA, extensions: { [KEY_USAGE]: der(0x03, [4, 0x30]) } }),
		[KUBERNETES_SHAPES[2]]: underRoot({ subject: root.subject }),
		'the leaf in the CA file': { issuer: outerRoot },
		'an intermediate CA beside its expired root': { issuer: survivor, anchors: [survivor, expiredRoot] },
		'two CAs with one subject': { issuer: newer, anchors: [older, newer] },
		anyExtendedKeyUsage: underRoot({ extensions: { [USAGES]: sequence(oid('2.5.29.37.0')) } }),
		'nsCertType=server': underRoot({ extensions: { '2.16.840.1.113730.1.1': der(0x03, [6, 0x40]) } }),
		'a wrong authority key ID': { issuer: identified, anchors: [identified], template: { extensions: { '2.5.29.35': sequence(der(0x80, [2])) } } },
	};
}

function variantsOf(name: string, { issuer, anchors: given, template = {} }: Layout): readonly Shape[] {
	const [good, expired, listed] = [leaf(issuer, template), leaf(issuer, { ...template, ...EXPIRED }), revoke(leaf(issuer, template))];
	const anchors = given ?? [good, expired, listed];
	const invalid = (fault: string, ...chain: Shape['chain']): Shape => ({ name: `${name}, with ${fault}`, kind: 'invalid', anchors, chain });
	return [
		{ name, kind: 'valid', anchors, chain: [good] },
		invalid('a forged signature', leaf({ ...issuer, keys: ecKeys() }, { ...template, subject: good.subject, serial: good.serial })),
		invalid('an expired leaf', expired),
		invalid('a sibling CA', leaf(sibling, template), sibling, outerRoot),
		invalid('a leaf as issuer', leaf(good, { ...template, keys: ecKeys() }), good),
		{ ...invalid('a revoked serial', listed), roles: WITH_CRL },
	];
}

type Row = readonly [name: string, kind: Shape['kind'], chain: Shape['chain'], roles?: readonly Role[]];

function leafShapes(anchor: Forged): readonly Row[] {
	const withExtension = (id: string, value: Buffer | null): Shape['chain'] => [leaf(anchor, { extensions: { [id]: value } })];
	return [
		['an ordinary leaf', 'valid', [leaf(anchor)]],
		['an empty subject', 'valid', [leaf(anchor, { subject: sequence() })]],
		['no extended key usage', 'valid', withExtension(USAGES, null)],
		['a URI name', 'valid', withExtension(NAMES, sequence(LOOPBACK, LOCALHOST, der(0x86, 'spiffe://example.test/etcd')))],
		['an unknown extension', 'valid', withExtension('1.2.3.4', der(0x05))],
		['unneeded certificates', 'valid', [leaf(anchor), anchor, outerRoot]],
		['an unknown critical extension', 'invalid', withExtension('!1.2.3.4', der(0x05))],
		['a repeated extension', 'invalid', withExtension('2.5.29.19', sequence())],
		['not valid yet', 'invalid', [leaf(anchor, { days: [1, 9] })]],
		['a SHA-1 signature', 'invalid', [leaf(anchor, { signature: 'sha1' })]],
		['serverAuth only', 'invalid', withExtension(USAGES, sequence(SERVER)), DIALING],
		['clientAuth only', 'invalid', withExtension(USAGES, sequence(CLIENT)), DIALED],
		['another address', 'invalid', withExtension(NAMES, sequence(der(0x87, [127, 0, 0, 9]))), ['dialingPeer', ...DIALED]],
		// A dialer sees an unneeded certificate only in the second verification.
		['a revoked unneeded certificate', 'invalid', [leaf(anchor), revoke(authority(null))], anchor === root ? DIALING : WITH_CRL],
	];
}

function issuerShapes(anchor: Forged): readonly Row[] {
	const upper = authority(anchor);
	const lower = authority(upper);
	const last = authority(anchor, { extensions: { [BASIC_CONSTRAINTS]: sequence(TRUE, der(0x02, [0])) } });
	const through = (template: Template): Shape['chain'] => below(authority(anchor, template));
	return [
		['two more CAs', 'valid', [leaf(lower), lower, upper]],
		['two more CAs in reverse order', 'valid', [leaf(lower), upper, lower]],
		['an RSA CA', 'valid', through({ keys: RSA })],
		['an RSA-PSS signature', 'valid', below(authority(anchor, { keys: RSA }), { signature: 'pss' })],
		['a P-384 CA', 'valid', through({ keys: ecKeys('P-384') })],
		['an Ed25519 CA', 'valid', through({ keys: generateKeyPairSync('ed25519') })],
		['a path at its length limit', 'valid', below(last)],
		['a path beyond its length limit', 'invalid', [...below(authority(last)), last]],
		['a missing CA', 'invalid', below(lower)],
		['a forged CA', 'invalid', below(authority({ ...anchor, keys: ecKeys() }))],
		['a self-signed imitation of the CA', 'invalid', below(authority(null, { subject: anchor.subject }))],
		['an expired CA', 'invalid', through(EXPIRED)],
		['a version 1 issuer', 'invalid', below(forge(anchor, {}))],
		['an issuer without basic constraints', 'invalid', through({ extensions: { [BASIC_CONSTRAINTS]: null } })],
		['a CA without keyCertSign', 'invalid', through({ extensions: { [KEY_USAGE]: der(0x03, [7, 0x80]) } })],
		['a CA for servers only', 'invalid', through({ extensions: { [USAGES]: sequence(SERVER) } }), DIALING],
		['a revoked CA', 'invalid', below(revoke(authority(anchor))), WITH_CRL],
	];
}

function constrainedShapes(anchor: Forged): readonly Row[] {
	const [permit, exclude] = [0xa0, 0xa1];
	const constrained = (list: number, constraint: Buffer, name = LOCALHOST): Shape['chain'] =>
		below(authority(anchor, { extensions: { '!2.5.29.30': sequence(der(list, sequence(constraint))) } }), {
			extensions: { [NAMES]: sequence(LOOPBACK, name) },
		});
	const network = (first: number): Buffer => der(0x87, [first, 0, 0, 0, 255, 0, 0, 0]);
	const domain = der(0x82, 'db.example.test');
	return [
		['a permitted network', 'valid', constrained(permit, network(127))],
		['a permitted domain', 'valid', constrained(permit, domain, der(0x82, 'm1.db.example.test'))],
		['a network that is not permitted', 'invalid', constrained(permit, network(10))],
		['a domain that is not permitted', 'invalid', constrained(permit, domain, der(0x82, 'otherdb.example.test'))],
		['an excluded network', 'invalid', constrained(exclude, network(127))],
		['an excluded domain', 'invalid', constrained(exclude, domain, der(0x82, 'DB.example.test'))],
		['a wildcard over an excluded domain', anchor === root ? 'tolerated' : 'invalid', constrained(exclude, domain, der(0x82, '*.example.test'))],
		['a constraint on email addresses', anchor === root ? 'valid' : 'etcdOnly', constrained(permit, der(0x81, 'example.test'))],
	];
}

/** OpenSSL decides most of these under a root CA, and the second verification decides them under an intermediate CA. */
function disputedShapes(anchor: Forged): readonly Row[] {
	const [lax, unsupported] = anchor === root ? (['tolerated', 'valid'] as const) : (['invalid', 'etcdOnly'] as const);
	const named = authority(anchor, { subject: nameOf('lower case') });
	const policyAfter = (count: number): Shape['chain'] => below(authority(anchor, { extensions: { '!2.5.29.36': sequence(der(0x80, [count])) } }));
	return [
		['a negative serial number', lax, [leaf(anchor, { serial: der(0x02, [0x80, 1]) })]],
		["another spelling of the issuer's name", lax, [leaf({ ...named, subject: nameOf('LOWER CASE') }), named]],
		['an Ed448 CA', lax, below(authority(anchor, { keys: generateKeyPairSync('ed448') }))],
		['a critical nsCertType', lax, [leaf(anchor, { extensions: { '!2.16.840.1.113730.1.1': der(0x03, [6, 0xc0]) } })]],
		['a violated policy constraint', lax, policyAfter(0)],
		['a satisfied policy constraint', unsupported, policyAfter(5)],
		['two common names', 'valid', [leaf(anchor, { subject: nameOf('one', 'two') })]],
		['a partial wildcard', 'valid', [leaf(anchor, { extensions: { [NAMES]: sequence(LOOPBACK, der(0x82, 'm*.example.test')) } })]],
		['an RSA key of 1,024 bits', 'etcdOnly', [leaf(anchor, { keys: generateKeyPairSync('rsa', { modulusLength: 1_024 }) })]],
	];
}

function anchorShapes(): readonly Shape[] {
	const under = (name: string, kind: Shape['kind'], anchor: Forged): Shape => ({ name, kind, anchors: [anchor], chain: [leaf(anchor)] });
	const unconstrained = { extensions: { [BASIC_CONSTRAINTS]: null } };
	return [
		under('a version 1 root CA', 'valid', forge(null, {})),
		under('a root CA without basic constraints', 'tolerated', authority(null, unconstrained)),
		under('an intermediate CA without basic constraints', 'invalid', authority(outerRoot, unconstrained)),
		under('only an expired intermediate CA', 'invalid', authority(outerRoot, EXPIRED)),
		{ name: 'a secp256k1 CA', kind: 'invalid', anchors: [intermediate], chain: below(authority(intermediate, { keys: ecKeys('secp256k1') })) },
		{ name: 'a leaf of the root above the trusted CA', kind: 'invalid', anchors: [intermediate], chain: [leaf(outerRoot), outerRoot] },
	];
}

export function authority(issuer: Forged | null, template: Template = {}): Forged {
	return forge(issuer, {
		...template,
		extensions: { [BASIC_CONSTRAINTS]: sequence(TRUE), [KEY_USAGE]: der(0x03, [1, 0x06]), ...template.extensions },
	});
}

export function leaf(issuer: Forged, template: Template = {}): Forged {
	const defaults = { [BASIC_CONSTRAINTS]: sequence(), [USAGES]: sequence(SERVER, CLIENT), [NAMES]: sequence(LOOPBACK, LOCALHOST) };
	return forge(issuer, { keys: LEAF_KEYS, ...template, extensions: { ...defaults, ...template.extensions } });
}

function below(issuer: Forged, template: Template = {}): Shape['chain'] {
	return [leaf(issuer, template), issuer];
}

function revoke(certificate: Forged): Forged {
	revoked.push(certificate);
	return certificate;
}

function bundleOf(certificates: readonly Forged[]): string {
	return certificates.map(({ pem }) => pem).join('');
}

export function write(content: string | Buffer): string {
	const path = join(directory, `file-${files++}`);
	writeFileSync(path, content);
	return path;
}
