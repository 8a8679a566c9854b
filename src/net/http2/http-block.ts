/**
 * Encodes the HPACK header block of a non-gRPC response. All fields are literals without indexing (RFC 7541, 6.2.2), so they do not disturb the
 * dynamic table that response-encoder.ts maintains.
 */
import { concatBytes } from '../../base/bytes.ts';
import { integer } from './response-encoder.ts';

export interface LiteralField {
	/** Lowercase. */
	readonly name: string;
	/** A Latin-1 string, with one character per byte. */
	readonly value: string;
}

const STATUS_INDEX = 8;

export function httpBlock(status: number, fields: readonly LiteralField[]): Uint8Array {
	return concatBytes([integer(0, 4, STATUS_INDEX), ...string(String(status)), literalFields(fields)]);
}

export function literalFields(fields: readonly LiteralField[]): Uint8Array {
	const parts: Uint8Array[] = [];
	for (const { name, value } of fields) {
		parts.push(integer(0, 4, 0), ...string(name), ...string(value));
	}
	return concatBytes(parts);
}

function string(text: string): readonly Uint8Array[] {
	return [integer(0, 7, text.length), Buffer.from(text, 'latin1')];
}
