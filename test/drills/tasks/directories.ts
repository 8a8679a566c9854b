/** Moves and copies the directories of members. */
import type { Drill } from '../drill.ts';
import type { Server } from '../site/server.ts';
import { installCertificates } from './certificates.ts';

/** Renames the data directory to DIRECTORY.old, and deletes a separate WAL. */
export async function moveAside({ operator }: Drill, server: Server): Promise<void> {
	const { dataDir } = server;
	await operator.changeFiles(server, `rm -rf ${dataDir}.old /mnt/wal/quorate.wal; if [ -e ${dataDir} ]; then mv ${dataDir} ${dataDir}.old; fi`);
}

/** Returns a new machine with the member's configuration, but without its data. */
export async function newTwin(drill: Drill, { name, release, dataDir, walDir, clusterFlags }: Server): Promise<Server> {
	const twin = Object.assign(drill.site.newServer(), { name, release, dataDir, walDir, clusterFlags });
	await installCertificates(drill, twin);
	return twin;
}

export async function copyData({ operator }: Drill, from: Server, to: Server): Promise<void> {
	const wal = `${from.machine.walDisk.path}/quorate.wal`;
	await operator.changeFiles(to, `cp -a ${from.machine.remotePath(from.dataDir)} /var/lib; if [ -e ${wal} ]; then cp -a ${wal} /mnt/wal; fi`);
}

/** The guarantees cover a copy of a member only if its peers are connected to the original when they meet it. */
export async function canDetectClones({ site, faults }: Drill): Promise<boolean> {
	const isReady = async (server: Server) => server.program === 'quorate' && (await server.serves());
	return faults.isCalm && site.members.length > 1 && (await Promise.all(site.members.map(isReady))).every(Boolean);
}

/** Starts a process that does not belong to the cluster, and waits until it has exited or a member has refused it. */
export async function startStray({ site, operator }: Drill, server: Server): Promise<void> {
	const { service } = server;
	site.expectToLeave(server);
	service.start();
	const polls = { sinceRefusal: 0 };
	await operator.until('the refusal', () => !service.isRunning || (/could not connect to a peer/.test(service.log) && ++polls.sinceRefusal > 15));
}
