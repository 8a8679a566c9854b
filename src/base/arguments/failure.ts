/** The exit codes of `quorate ctl`, and Failure, the error class that carries an exit code. */

/** The same codes as etcdctl's. */
export const EXIT = {
	error: 1,
	badConnection: 2,
	/** Used by txn, watch and check. */
	invalidInput: 3,
	/** A flag has an unsupported value. */
	badFeature: 4,
	interrupted: 5,
	badArguments: 128,
} as const;

/** Ends the command with `exitCode` and prints `Error: <message>` to standard error. An empty message means the error was already printed. */
export class Failure extends Error {
	override readonly name = 'Failure';
	readonly exitCode: number;

	constructor(exitCode: number, message: string, options?: { cause?: unknown }) {
		super(message, options);
		this.exitCode = exitCode;
	}
}
