/** A store with members m1 to m3 (IDs a1 to a3), and methods that apply entries to its version table. */
import type { Index, Slot } from '../../../../src/base/brand.ts';
import { STORE_TREE_NAMES } from '../../../../src/base/store-trees.ts';
import { decodePublish } from '../../../../src/state/members/commands.ts';
import { bootstrap, publish } from '../../../../src/state/members/table.ts';
import { executeVersionCommand, recordOwnVersion } from '../../../../src/state/members/version-commands.ts';
import { clusterVersions } from '../../../../src/state/members/versions.ts';
import { readStoreState, writeStoreState } from '../../../../src/state/mvcc/store-state.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';

export const FOUNDING = {
	clusterId: 'c',
	members: [1, 2, 3].map((n) => ({ slot: n as Slot, id: `a${n}`, name: '', peerUrls: [`http://p${n}:1`], clientUrls: [], learner: false })),
};

export class VersionStore {
	readonly engine = new MemoryEngine(STORE_TREE_NAMES);

	/** `versions` are the versions that m1, m2, ... publish. Undefined means none. */
	constructor(...versions: readonly (number | undefined)[]) {
		this.engine.write((view) => bootstrap(view, FOUNDING, this.nextIndex() as Index));
		versions.forEach((version, i) => {
			this.start(i + 1, version);
		});
	}

	get cluster(): number {
		return this.engine.read(clusterVersions).cluster;
	}

	get downgradeTarget(): number | null {
		return this.engine.read(clusterVersions).downgradeTarget;
	}

	/** Simulates an entry that changes nothing. */
	nextIndex(): number {
		this.#index += 1;
		return this.#index;
	}

	#index = 0;

	start(member: number, protocolVersion: number | undefined): void {
		const body = { id: `a${member}`, name: `m${member}`, clientUrls: [], ...(protocolVersion === undefined ? {} : { protocolVersion }) };
		this.engine.write((view) => {
			publish(view, body);
			recordOwnVersion(view, body, this.nextIndex());
		});
		this.save();
	}

	apply(body: Uint8Array): boolean {
		const isCommand = this.engine.write((view) => executeVersionCommand(view, decodePublish(body), this.nextIndex()));
		this.save();
		return isCommand;
	}

	save(): void {
		this.engine.write((view) => writeStoreState(view, { ...readStoreState(view), appliedIndex: this.#index }));
	}
}
