/** A majority of the machines is lost. The operator recovers from the survivors, and runs the printed commands for new machines. */
import { page } from '../site/manual.ts';
import { isLegacy, TESTED } from '../site/sandbox.ts';
import { forNewcomer, joinWith } from '../tasks/join.ts';

export const procedure = {
	membersMin: 3,
	commands: 2,
	restarts: 2,
	retires: true,
	async run(drill) {
		const { site, operator, dice, clients } = drill;
		const recovery = page('recovery.md');
		const lost = dice.shuffled(site.members).slice(0, Math.floor(site.members.length / 2) + 1);
		await Promise.all(lost.map((server) => server.service.kill().then(() => site.retire(server))));
		await operator.stop(site.members);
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
		clients.acceptLossAfter(Number(/every acknowledged write up to revision (\d+)/.exec(report)?.[1] ?? Number.POSITIVE_INFINITY));
		const printed = await operator.perform(`echo y | ${recover}`, { on: first });
		site.report.comment(printed);
		// Legacy releases continue their log archive across the recovery.
		if (!isLegacy(TESTED) && site.shape.hasBackups && site.members.some(({ release }) => isLegacy(release))) {
			await operator.run(page('upgrades.md').inline('moments/keeper'));
		}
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
			await joinWith(drill, forNewcomer(page('cluster.md').block('member add m4 --join'), newcomer), newcomer);
		}
	},
};
