/** Determines from an error message whether a write was rejected, for callers that receive no error code. */
import { CODES } from '../base/error-codes.ts';

/** Returns false if the write may have been applied, and for a message that is not known. */
export function isRefusal(message: string): boolean {
	const rows = Object.values(CODES).filter(({ text }) => text !== '' && message.includes(text));
	return rows.length > 0 && rows.every(({ outcome }) => outcome === 'refused');
}
