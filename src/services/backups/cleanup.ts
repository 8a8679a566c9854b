/** Removes temporary files when a backup command finishes or is interrupted, so that no decrypted backup data is left on disk. */
import { rmSync } from 'node:fs';

/** `path` is a temporary file or directory that `work` or its child process creates. */
export async function withCleanup<T>(path: string, work: () => Promise<T>, { recursive } = { recursive: true }): Promise<T> {
	const clear = (): void => rmSync(path, { recursive, force: true });
	const interrupted = (): void => {
		clear();
		process.kill(process.pid, 'SIGINT');
	};
	process.once('SIGINT', interrupted);
	try {
		return await work();
	} finally {
		process.off('SIGINT', interrupted);
		clear();
	}
}
