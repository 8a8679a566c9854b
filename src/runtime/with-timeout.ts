/** Waits for `work`. Returns null if the timeout expires first. */
export async function withTimeout<Result>(milliseconds: number, work: Promise<Result>): Promise<{ readonly result: Result } | null> {
	let timer: NodeJS.Timeout | undefined;
	const timeout = new Promise<null>((resolve) => {
		timer = setTimeout(resolve, milliseconds, null);
	});
	const inTime = await Promise.race([work.then((result) => ({ result })), timeout]);
	clearTimeout(timer);
	return inTime;
}
