/** Advice in the details of a gRPC status: a google.rpc.Status with one google.rpc.LocalizedMessage, as in the trailer grpc-status-details-bin. */
import { bytesOf, readProtoFields } from './proto-reader.ts';
import { ProtoWriter } from './proto-writer.ts';

export const DETAILS_TRAILER = 'grpc-status-details-bin';
export const ADVICE_TYPE = 'type.googleapis.com/google.rpc.LocalizedMessage';
export const ADVICE_LOCALE = 'en-US';

/** The tags of the first three fields of a message. */
const TAG = { code: 0x08, first: 0x0a, second: 0x12, details: 0x1a } as const;
const DETAILS_FIELD = 3;

/** The status repeats the code and the text, because grpc-go ignores the other trailers if this one is present. */
export function encodeStatusDetails(code: number, { text, advice }: { readonly text: string; readonly advice: string }): Uint8Array {
	const encoder = new TextEncoder();
	const writer = new ProtoWriter();
	const pair = (first: string, second: Uint8Array): Uint8Array => {
		writer.bytes(TAG.first, encoder.encode(first));
		writer.bytes(TAG.second, second);
		return writer.take();
	};
	const detail = pair(ADVICE_TYPE, pair(ADVICE_LOCALE, encoder.encode(advice)));
	writer.number(TAG.code, code);
	writer.bytes(TAG.second, encoder.encode(text));
	writer.message(TAG.details, detail);
	return writer.take();
}

/** Returns an empty string if the status has no advice or is malformed. */
export function decodeAdvice(status: Uint8Array): string {
	const decoder = new TextDecoder();
	for (const { number, bytes } of readProtoFields(status) ?? []) {
		const detail = number === DETAILS_FIELD && bytes !== null ? (readProtoFields(bytes) ?? []) : [];
		if (decoder.decode(bytesOf(detail, 1)) === ADVICE_TYPE) {
			return decoder.decode(bytesOf(readProtoFields(bytesOf(detail, 2)) ?? [], 2));
		}
	}
	return '';
}
