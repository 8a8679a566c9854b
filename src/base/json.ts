/** Encodes JSON as UTF-8, and parses JSON whose shape must be checked at run time. */
import { orNull } from './reason.ts';

export type JsonObject = Readonly<Record<string, unknown>>;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true });

export function encodeJson<T>(value: T): Uint8Array {
	return encoder.encode(JSON.stringify(value));
}

/** Throws if the bytes are not UTF-8 or not JSON. The type is not checked. */
export function decodeJson<T>(bytes: Uint8Array): T {
	return JSON.parse(decoder.decode(bytes)) as T;
}

/** Returns null unless the text is a JSON object or array. */
export function parseObject(text: string): JsonObject | null {
	const value: unknown = orNull(() => JSON.parse(text));
	return isObject(value) ? value : null;
}

export function isObject(value: unknown): value is JsonObject {
	return typeof value === 'object' && value !== null;
}

export function isStringArray(value: unknown): value is readonly string[] {
	return Array.isArray(value) && value.every((each) => typeof each === 'string');
}
