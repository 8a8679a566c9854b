/** Entry point of the threads that hash passwords and write snapshots. Imports are dynamic, for the reason given in thread.worker.ts. */
import type { MainRoutes } from '../src/protocol/routes.ts';

export default async function run(job: MainRoutes['offload']['request']): Promise<MainRoutes['offload']['reply']> {
	(await import('../src/runtime/threads/thread-name.ts')).nameThread('offload');
	if (job.kind === 'export_snapshot') {
		const { exportStore } = await import('../src/storage/etcd/export-job.ts');
		const digest = exportStore(job);
		return digest === null ? { ok: false, reason: 'the export was canceled' } : { ok: true, text: digest };
	}
	if (job.kind === 'write_snapshot') {
		const { checkStoreRecord } = await import('../src/state/mvcc/check-record.ts');
		return (await import('../src/storage/store/snapshot-job.ts')).runSnapshotJob(job, checkStoreRecord);
	}
	return (await import('../src/server/transport/access/password-job.ts')).doPasswordJob(job);
}
