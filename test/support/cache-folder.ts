/** Names the folders in which built or downloaded programs are kept between runs. */
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Each user has separate folders, because one user cannot add to the folders of another. */
export function cacheFolder(name: string): string {
	const uid = process.getuid?.() ?? 0;
	return join(tmpdir(), uid === 0 ? `quorate-${name}` : `quorate-user-${uid}-${name}`);
}
