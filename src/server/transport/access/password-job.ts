/** Hashes and compares passwords. No other module imports bcrypt. Each job blocks the calling thread, for about 60 ms at bcrypt cost 10. */
import bcrypt from 'bcrypt';
import { type OffloadResult, PASSWORD_MATCH, PASSWORD_MISMATCH, type PasswordJob } from '../../../protocol/offload-jobs.ts';

export function doPasswordJob(job: PasswordJob): OffloadResult {
	if (job.kind === 'hash_password') {
		return { ok: true, text: bcrypt.hashSync(job.password, job.cost) };
	}
	return { ok: true, text: bcrypt.compareSync(job.password, job.hash) ? PASSWORD_MATCH : PASSWORD_MISMATCH };
}
