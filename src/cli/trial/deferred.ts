/** A promise together with the functions that settle it. Node 20 lacks Promise.withResolvers. */

export interface Deferred<T> {
	readonly promise: Promise<T>;
	readonly resolve: (value: T) => void;
	readonly reject: (error: unknown) => void;
}

export function deferred<T>(): Deferred<T> {
	let settle: Omit<Deferred<T>, 'promise'> = { resolve: () => {}, reject: () => {} };
	const promise = new Promise<T>((resolve, reject) => {
		settle = { resolve, reject };
	});
	return { promise, ...settle };
}
