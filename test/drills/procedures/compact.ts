/** Compacts the history, sometimes physically or after a large deletion, and compares the hashes at that revision. */
import { delay } from '../../support/eventually.ts';
import { assertEqualHashes, readHashes } from '../checks.ts';
import { DELETED_PREFIX } from '../clients/bulk-data.ts';
import { commandsOf, page } from '../site/manual.ts';

/** Keeps the faults in place while the members free the space. */
const SWEEP_MS = 5_000;

export const procedure = {
	freesSpace: true,
	commands: 1,
	restarts: 0,
	async run({ site, operator, dice, clients }) {
		const [revision, compaction] = commandsOf(page('recovery.md').block('etcdctl compaction')).slice(-2);
		if (dice.oneIn(3)) {
			const deletion = await operator.run(`etcdctl del --prefix ${DELETED_PREFIX} -w json`);
			clients.bulk.deletedBy = Number(/"revision":(\d+)/.exec(deletion)[1]);
		}
		const isPhysical = dice.oneIn(2);
		const output = await operator.perform(`${revision}; ${compaction}${isPhysical ? ' --physical --command-timeout 1m' : ''}`, {
			alreadyDone: /has been compacted/,
		});
		const compacted = /compacted revision (\d+)/.exec(output)?.[1];
		await delay(SWEEP_MS);
		if (isPhysical && compacted !== undefined) {
			await operator.untilServing(site.members);
			// After a later compaction, the revision has no hash.
			const unlessCompacted = (error) => (/has been compacted/.test(error.message) ? [] : Promise.reject(error));
			const hashes = await operator.until('every member to finish the compaction', async () => {
				const found = await readHashes(site.members, Number(compacted)).catch(unlessCompacted);
				return found.every(({ compactRevision }) => compactRevision < Number(compacted)) && found;
			});
			// A member that catches up on two compactions sweeps once. Its hash then starts at an earlier revision, which the response states.
			for (const comparable of Map.groupBy(hashes, ({ compactRevision }) => compactRevision).values()) {
				assertEqualHashes(comparable.map(({ hash }) => hash));
			}
		}
	},
};
