/** Removes the expired files of a cluster's log archive. */
import { parseName } from '../archive-names.ts';
import { branchOf, readContent } from '../branches/content.ts';
import { removeLabel, writeLabel } from '../branches/files.ts';
import { continuesBranch, expiringBranches, type Writer } from '../branches/standing.ts';
import { isEncryptedName, unencryptedName } from '../targets/encryption.ts';
import type { OpenedTarget } from '../targets/open.ts';
import { type Chain, type Coverage, obsoleteOf, storedOf } from './catalog.ts';
import { chainsIn } from './selection.ts';

export interface ArchivePruning {
	/** The chain that is being written, and its present time. */
	readonly growing: Coverage;
	/** The applied index of the member that prunes. */
	readonly appliedIndex: number;
	readonly keepMilliseconds: number;
	/** --backup-interval. */
	readonly intervalMilliseconds: number;
}

/** Returns the growing chain as the target had it, or undefined if it has no base snapshot there. */
export async function pruneArchive(opened: OpenedTarget, writer: Writer, pruning: ArchivePruning): Promise<Chain | undefined> {
	const { growing, appliedIndex, keepMilliseconds, intervalMilliseconds } = pruning;
	const content = await readContent(opened);
	const branches = continuesBranch(content, writer) ? expiringBranches(content, writer.branch, intervalMilliseconds) : [];
	const chainOf = (name: string): string => parseName(unencryptedName(name))?.chain ?? '';
	const all = chainsIn(content, growing);
	// If this member is cut off from the cluster, another one may have archived later writes.
	const later = all.filter((chain) => branchOf(content, chain.name) === writer.branch && storedOf(chain).last > appliedIndex);
	const mayExpire = (chain: string): boolean => branches.includes(branchOf(content, chain)) && !later.some(({ name }) => name === chain);
	const names = content.archive.filter((name) => isEncryptedName(name) === content.hasKey && mayExpire(chainOf(name))).map(unencryptedName);
	const chains = all.filter(({ name }) => mayExpire(name));
	const obsolete = new Set(obsoleteOf(names, { chains, now: growing.until, keepMilliseconds }));
	for (const name of obsolete) {
		await opened.target.remove(name);
	}
	const remaining = new Set(names.filter((name) => !obsolete.has(name)).map(chainOf));
	for (const chain of new Set([...obsolete].map(chainOf)).difference(remaining)) {
		const label = content.labels.get(chain);
		if (label !== undefined) {
			await removeLabel(opened.raw, label);
		}
	}
	// Once the chain has ended, only its label names its branch, so the label must not be older than the chain's files.
	const own = content.labels.get(growing.chain);
	if (own !== undefined && branches.length > 0) {
		await writeLabel(opened.raw, own);
	}
	return all.find(({ name }) => name === growing.chain);
}
