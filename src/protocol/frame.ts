/**
 * Encodes messages between threads as MessagePack. A frame holds messages that one actor sends to another in one iteration of its loop, as
 * `[version, [tag, field, ...], ...]`. The input is trusted, because bytes from peers and clients are never decoded as frames.
 */
import { Packr, RESET_BUFFER_MODE, Unpackr } from 'msgpackr';
import { assert } from '../base/assert.ts';
import { ACTOR_FRAME_BYTES_MAX } from '../base/limits.ts';
import type { AnyMessage, Kind } from './routes.ts';
import { WIRE } from './wire.ts';

const VERSION = 1;
/** After a larger frame, the encoder starts again with a small buffer. It would otherwise keep up to 1 GiB forever. */
const KEPT_BYTES_MAX = 64 * 2 ** 20;
const FIRST_BYTES = 8 * 2 ** 10;
/** msgpackr's record and structured clone extensions are disabled, because both let one frame change the meaning of later frames. */
const OPTIONS = { useRecords: false, structuredClone: false, moreTypes: false, variableMapSize: true } as const;

interface Shape {
	readonly kind: Kind;
	readonly tag: number;
	readonly fields: readonly string[];
}

const SHAPES = Object.entries(WIRE).map(([kind, row]): Shape => ({ kind: kind as Kind, tag: row.tag, fields: row.fields }));
const BY_KIND: ReadonlyMap<Kind, Shape> = new Map(SHAPES.map((shape) => [shape.kind, shape]));
const BY_TAG: readonly (Shape | undefined)[] = SHAPES.reduce<(Shape | undefined)[]>((table, shape) => {
	assert(table[shape.tag] === undefined, () => `wire tag ${shape.tag} is used twice`);
	table[shape.tag] = shape;
	return table;
}, []);

const packr = new Packr(OPTIONS);
const unpackr = new Unpackr(OPTIONS);

/** Returns a view of the encoder's buffer, which the caller must copy before the next call. */
export function encodeFrame(messages: readonly AnyMessage[]): Uint8Array {
	assert(messages.length > 0, 'cannot encode an empty frame');
	const rows: unknown[] = [VERSION];
	for (const message of messages) {
		const shape = BY_KIND.get(message.kind);
		assert(shape !== undefined, () => `no wire format is defined for ${message.kind}`);
		const row: unknown[] = [shape.tag];
		const values = message as unknown as Readonly<Record<string, unknown>>;
		for (const field of shape.fields) {
			row.push(values[field]);
		}
		rows.push(row);
	}
	// By default, msgpackr fills one large buffer after another, and only a full garbage collection frees them.
	const packed = packr.pack(rows, RESET_BUFFER_MODE);
	assert(packed.length <= ACTOR_FRAME_BYTES_MAX, () => `frame is too large: ${packed.length} bytes`);
	if (packed.length > KEPT_BYTES_MAX) {
		packr.useBuffer(Buffer.allocUnsafeSlow(FIRST_BYTES));
	}
	return packed;
}

/** Byte fields are views of the frame and keep all of it in memory. Copy any field that will be retained for long. */
export function decodeFrame(frame: Uint8Array): AnyMessage[] {
	const rows = unpackr.unpack(frame) as readonly [number, ...(readonly unknown[])[]];
	assert(rows[0] === VERSION, () => `unsupported frame version ${String(rows[0])}`);
	const messages: AnyMessage[] = [];
	for (let i = 1; i < rows.length; i++) {
		messages.push(decodeRow(rows[i] as readonly unknown[]));
	}
	return messages;
}

function decodeRow(row: readonly unknown[]): AnyMessage {
	const shape = BY_TAG[row[0] as number];
	assert(shape !== undefined, () => `unknown wire tag ${String(row[0])}`);
	assert(row.length === shape.fields.length + 1, () => `${shape.kind} has the wrong number of fields: ${row.length - 1}`);
	const message: Record<string, unknown> = { kind: shape.kind };
	for (let i = 0; i < shape.fields.length; i++) {
		message[shape.fields[i] as string] = row[i + 1];
	}
	return message as unknown as AnyMessage;
}
