/** The fatal errors for a corrupt or incomplete log. Each names the location, the violated rule and the remedy. */
import { FatalError, REBUILD } from '../../base/exit-codes.ts';

/** Returns the error for an fsynced record that does not read back as it was written. No repair is attempted; the process exits. */
export function damaged(where: string, rule: string): FatalError {
	return new FatalError('log_damaged', `the log is damaged: ${where}: ${rule}; ${REBUILD}`);
}

/** The log is intact, but lacks entries that the store depends on. */
export function lost(what: string): FatalError {
	return new FatalError('log_lost', `the log has lost entries: ${what}; ${REBUILD}`);
}
