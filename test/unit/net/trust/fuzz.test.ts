/** Feeds mutated certificates, CRLs and handshakes to the parsers of net/trust. FUZZ_SECONDS extends the run. A failure prints its input. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { SeededRandom } from '../../../../src/base/random.ts';
import { orNull } from '../../../../src/base/reason.ts';
import { TrustAnchors } from '../../../../src/net/trust/anchors.ts';
import { readCertificate } from '../../../../src/net/trust/certificate-fields.ts';
import { certificatesSent } from '../../../../src/net/trust/certificate-message.ts';
import { refusalOfPath } from '../../../../src/net/trust/chain-rules.ts';
import { hasUnsupportedCurve } from '../../../../src/net/trust/curves.ts';
import { isValidForHost } from '../../../../src/net/trust/host-names.ts';
import { normalizeSerial, readRevokedSerials, serialOfCertificate } from '../../../../src/net/trust/revocation-list.ts';
import { der, type Forged, forgeCrl } from '../../../support/certificates/forge.ts';
import { pemOf, SHAPES } from '../../../support/certificates/shapes.ts';
import { testSeed } from '../../../support/seed.ts';

const ROUNDS_MIN = 600;
const MILLISECONDS_PER_TEST = (Number(process.env['FUZZ_SECONDS'] ?? 0) * 1_000) / 3;
const EDGE_BYTES = [0, 1, 2, 0x1f, 0x2a, 0x30, 0x7f, 0x80, 0x81, 0x84, 0xa0, 0xff];
const PURPOSE = { usage: 'clientAuth', now: Date.now() } as const;

let random = new SeededRandom(testSeed());

function pick<T>(items: readonly T[]): T {
	return items[random.below(items.length)] as T;
}

function bytesOf({ pem }: Forged): Buffer {
	return Buffer.from(pem.replace(/-----.*/g, ''), 'base64');
}

function mutateBytes(bytes: Buffer): Buffer {
	const at = random.below(bytes.length + 1);
	const inserted = pick([[], [pick(EDGE_BYTES)], [(bytes[at] ?? 0) ^ (1 << random.below(8))], [...bytes.subarray(at, at + 9)]]);
	return Buffer.concat([bytes.subarray(0, at), Buffer.from(inserted), bytes.subarray(at + pick([0, 1, 1, 1, 1, 5, bytes.length]))]);
}

/** Changes one element and corrects the lengths around it, so that the mutation reaches the inner parsers. */
function mutateElements(bytes: Buffer): Buffer {
	const spans: (readonly [lo: number, start: number, hi: number])[] = [];
	let offset = 0;
	while (offset + 2 <= bytes.length) {
		const form = bytes.readUInt8(offset + 1);
		const start = offset + 2 + Math.max(0, form - 0x80);
		const hi = start + (form < 0x80 ? form : Number.parseInt(bytes.toString('hex', offset + 2, start), 16));
		spans.push([offset, start, hi]);
		offset = hi;
	}
	if (offset !== bytes.length || offset === 0 || random.below(30) === 0) {
		return mutateBytes(bytes);
	}
	const target = random.below(bytes.length);
	const [lo, start, hi] = spans.find((span) => target < span[2]) ?? assert.fail();
	const [tag, whole, content] = [bytes.readUInt8(lo), bytes.subarray(lo, hi), bytes.subarray(start, hi)];
	const indefinite = [Buffer.of(tag, 0x80), content, Buffer.of(0, 0)];
	const changed =
		random.below(8) === 0
			? pick([[], [whole, whole], [der(tag)], [der(pick(EDGE_BYTES), content)], indefinite])
			: [der(tag, mutateElements(content))];
	return Buffer.concat([bytes.subarray(0, lo), ...changed, bytes.subarray(hi)]);
}

/** Returns null if the parser rejects its input. A TypeError or a stack overflow is a bug. */
function parsed<T>(parse: () => T): T | null {
	try {
		return parse();
	} catch (error) {
		const cause = (error as Error).cause ?? error;
		assert.ok(cause instanceof Error && ('code' in cause || cause.message.startsWith('invalid ')), String(cause));
		return null;
	}
}

/** `check` returns whether the input could be parsed. */
function fuzz(title: string, draw: () => { readonly input: Buffer; readonly check: () => boolean }): void {
	test(`trust: fuzz: ${title}`, () => {
		random = new SeededRandom(testSeed());
		const end = performance.now() + MILLISECONDS_PER_TEST;
		let [rounds, readable] = [0, 0];
		for (; rounds < ROUNDS_MIN || performance.now() < end; rounds++) {
			const { input, check } = draw();
			assert.doesNotThrow(
				() => {
					readable += Number(check());
				},
				`SEED=${testSeed()}, input ${input.toString('base64')}`,
			);
		}
		console.log(`figure: ${title}: ${rounds} inputs, of which ${readable} could be parsed`);
		assert.ok(readable > rounds / 20 && readable < rounds);
	});
}

fuzz('an altered certificate is never trusted, and has the serial number that OpenSSL reads', () => {
	const shape = pick(SHAPES);
	const depth = random.below(shape.chain.length);
	const originals = shape.chain.map(bytesOf);
	const input = mutateElements(originals[depth] as Buffer);
	const check = (): boolean => {
		const x509 = orNull(() => new X509Certificate(input));
		const serial = parsed(() => serialOfCertificate(input));
		if (x509 === null) {
			return false;
		}
		assert.ok(serial === null || serial === normalizeSerial(x509.serialNumber));
		assert.equal(isValidForHost(x509, 'unrelated.invalid'), false);
		if (!hasUnsupportedCurve(x509)) {
			parsed(() => x509.toLegacyObject());
		}
		const anchors = new TrustAnchors(pemOf(shape).ca);
		if (!x509.raw.equals(originals[depth] as Buffer) && anchors.refusalOf(originals.with(depth, input), PURPOSE) === null) {
			assert.ok(depth > 0 && anchors.refusalOf(originals.toSpliced(depth, 1), PURPOSE) === null, 'the altered certificate was needed');
		}
		// The signature check would keep every mutation away from the rules.
		const path = parsed(() => originals.with(depth, input).map((each) => readCertificate(new X509Certificate(each))));
		parsed(() => refusalOfPath(path ?? [], PURPOSE));
		return path !== null;
	};
	return { input, check };
});

const CRLS = SHAPES.slice(0, 8).map(({ chain }) => forgeCrl(chain[0], [], 6));
const SERIALS = Array.from({ length: 6 }, (_, i) => Buffer.from(String(i).padStart(16, '0')));

fuzz('an altered CRL is rejected, or keeps its intact entries', () => {
	const input = mutateElements(pick(CRLS));
	const check = (): boolean => {
		const serials = parsed(() => readRevokedSerials(input));
		const lost = SERIALS.filter((serial) => input.includes(der(0x02, serial)) && serials?.has(serial.toString('hex')) === false);
		assert.deepEqual(lost.map(String), []);
		return serials !== null;
	};
	return { input, check };
});

fuzz('an altered handshake yields only bytes that were sent, and none without the right key', () => {
	const vector = (bytes: Buffer): Buffer => Buffer.concat([Buffer.of(0, bytes.length >> 8, bytes.length), bytes]);
	const list = Array.from({ length: random.below(4) }, (_, i) => vector(Buffer.alloc(random.below(9), i)));
	const messages = Buffer.concat([Buffer.of(1, 0, 0, 1, 0, 11), vector(vector(Buffer.concat(list)))]);
	const input = mutateBytes(Buffer.concat([Buffer.of(pick([22, 22, 23]), 3), vector(messages)]));
	const check = (): boolean => {
		assert.equal(
			parsed(() => certificatesSent(input, { suite: 'TLS_AES_128_GCM_SHA256', secret: Buffer.alloc(32) })),
			null,
		);
		const certificates = parsed(() => certificatesSent(input, null));
		assert.ok((certificates ?? []).every((each) => input.includes(vector(each))));
		return certificates !== null;
	};
	return { input, check };
});
