/** A majority of the machines is lost. The operator recovers from the survivors, and runs the printed commands for new machines. */
import assert from 'node:assert/strict';
import { partitionPods } from '../../proofs/network/pod-network.ts';
import { eventually } from '../../support/eventually.ts';
import type { Drill } from '../drill.ts';
import { BLOCKED_MS } from '../operator.ts';
import { page } from '../site/manual.ts';
import type { Server } from '../site/server.ts';
import { forNewcomer, joinWith } from '../tasks/join.ts';

export const procedure = {
	membersMin: 3,
	commands: 2,
	restarts: 2,
	leaves: 'oldMachine',
	async run(drill) {
		const { site, operator, clients } = drill;
		const recovery = page('recovery.md');
		const lostRevision = await loseMajority(drill);
		const [first, ...others] = site.members;
		const copyOf = ({ name }): string => `${first.machine.home}/quorate-of-${name}`;
		for (const other of others) {
			await operator.run(
				`cp -a ${other.dataDir} ${copyOf(other)}; if [ -e /mnt/wal/quorate.wal ]; then cp -a /mnt/wal/quorate.wal ${copyOf(other)}; fi`,
				{ on: other },
			);
		}
		const recover = first.adapt(recovery.block('quorate recover /var')).replace('/tmp/quorate-of-m2', others.map(copyOf).join(' '));
		const report = await operator.run(`echo n | ${recover} || true`, { on: first });
		site.report.comment(report);
		const complete = Number(/every acknowledged write up to revision (\d+)/.exec(report)?.[1] ?? Number.POSITIVE_INFINITY);
		assert.ok(lostRevision === null || complete < lostRevision, `the survivors were cut off before revision ${lostRevision}, but report ${complete}`);
		clients.acceptLossAfter(complete);
		const printed = await operator.perform(`echo y | ${recover}`, { on: first });
		site.report.comment(printed);
		for (const other of others) {
			await operator.changeFiles(other, `rm -rf ${other.dataDir}; cp -a ${copyOf(other)} ${other.dataDir}`);
		}
		for (const server of site.members) {
			await operator.changeFiles(server, `${server.adapt(recovery.inline('chown -R'))}; rm -rf ${server.dataDir}.before-recovery*`);
			server.service.start();
		}
		await drill.faults.strikeSoon(first);
		for (const promotion of printed.match(/etcdctl member promote \w+/g) ?? []) {
			await operator.run(promotion, { alreadyDone: /can only promote a learner member$/m });
		}
		await operator.untilServing(site.members);
		while (site.members.length < 3) {
			const newcomer = site.newServer();
			await joinWith(drill, forNewcomer(page('join-tokens.md').block('member add m4 --join'), newcomer), newcomer);
		}
	},
};

/** Cuts off the survivors, kills the majority, and stops the survivors. Returns a revision that the watcher has and the survivors lack, if any. */
async function loseMajority(drill: Drill): Promise<number | null> {
	const { site, operator, dice } = drill;
	const lost = dice.shuffled(site.members).slice(0, Math.floor(site.members.length / 2) + 1);
	const survivors = site.members.filter((server) => !lost.includes(server));
	site.report.comment(`partition: ${survivors.map(({ machine }) => machine.host)} cannot reach the majority`);
	const heal = partitionPods(...[survivors, lost].map((side) => side.map(({ machine }) => machine.network)));
	const revision = await writeUntilWatched(drill, lost);
	await Promise.all(lost.map((server) => server.service.kill().then(() => site.retire(server))));
	// The kernel keeps retransmitting what a killed process has sent, so a running survivor would still receive the writes.
	await operator.stop(survivors);
	heal();
	return revision;
}

/** Writes to the majority, and makes the watcher reconnect until it has received that write. */
async function writeUntilWatched({ site, operator, faults, clients }: Drill, majority: readonly Server[]): Promise<number | null> {
	const { ledger, watcher } = clients;
	const what = 'the watcher to receive a write of the majority';
	let revision: number | null = null;
	const isWatched = async (): Promise<boolean> => {
		if (!majority.some(({ clientUrl }) => clientUrl === watcher.endpoint)) {
			watcher.cancel();
		}
		revision ??= await ledger.write(majority[0].client);
		return watcher.revision >= revision;
	};
	// An accident may keep the majority from writing. Its fault must stay, so that the recovery meets it too.
	const isReceived = await (faults.isCalm
		? operator.until(what, isWatched)
		: eventually(isWatched, { what, withinMs: BLOCKED_MS }).catch(() => false));
	site.report.comment(isReceived ? `the watcher has received revision ${revision}, which the survivors lack` : 'a fault blocks the majority');
	return isReceived ? revision : null;
}
