/** Hashes and compares passwords. No other module imports bcrypt. Each job blocks the calling thread, for about 60 ms at bcrypt cost 10. */
import bcrypt from 'bcrypt';
import { type OffloadResult, PASSWORD_MATCH, PASSWORD_MISMATCH, type PasswordJob } from '../../../protocol/offload-jobs.ts';

const HASH_CHARACTERS = 60;

export function doPasswordJob(job: PasswordJob): OffloadResult {
	if (job.kind === 'hash_password') {
		return { ok: true, text: bcrypt.hashSync(job.password, job.cost) };
	}
	return { ok: true, text: bcrypt.compareSync(job.password, normalized(job.hash)) ? PASSWORD_MATCH : PASSWORD_MISMATCH };
}

/** Go's bcrypt ignores the version letter and any text after the hash. This library does not, and would reject the `$2y$` hashes of htpasswd and PHP. */
function normalized(hash: string): string {
	return hash.replace(/^\$2[a-z]/, () => '$2b').slice(0, HASH_CHARACTERS);
}
