/** Executes a step of a migration: checks it against the state machine (transitions.ts), and applies its data to the store. */
import type { ReadView } from '../../base/engine.ts';
import { beginCompaction } from '../mvcc/compaction.ts';
import { writeHistoryGap } from '../mvcc/history-gap.ts';
import { LEASES } from '../mvcc/lease-tree.ts';
import type { KeyspaceContext } from '../mvcc/mutation.ts';
import { copyAuth } from './auth-copy.ts';
import { copyRecords, dropParts, forgetKeys } from './history-copy.ts';
import { needsSource, readMigration, writeCredentials, writeMigration } from './record.ts';
import type { Step } from './steps.ts';
import { transition } from './transitions.ts';

/** Returns null on success, or the reason why the step was refused. */
export function executeStep(context: KeyspaceContext, step: Step, payload: Uint8Array): string | null {
	const { view, state } = context;
	const before = readMigration(view);
	const after = transition(before, step, { revision: state.revision, hasLeases: before === null && hasLeases(view) });
	if (typeof after === 'string') {
		return after;
	}
	if (after !== before) {
		writeMigration(view, after);
	}
	applyData(context, step, payload);
	if (!needsSource(after)) {
		writeCredentials(view, null);
		dropParts(view);
	}
	return null;
}

function applyData(context: KeyspaceContext, step: Step, payload: Uint8Array): void {
	const { view, state } = context;
	if (step.kind === 'start') {
		writeCredentials(view, payload);
	} else if (step.kind === 'load' && step.compactRevision > state.revision) {
		writeHistoryGap(view, step.compactRevision);
	} else if (step.kind === 'forget') {
		forgetKeys(context, payload);
	} else if (step.kind === 'loaded') {
		state.revision = Math.max(state.revision, step.revision);
		compact(context, step.compactRevision);
	} else if (step.kind === 'compact') {
		compact(context, step.revision);
	} else if (step.kind === 'records') {
		copyRecords(context, step, payload);
	} else if (step.kind === 'leases') {
		copyLeases(context, step);
	} else if (step.kind === 'auth') {
		copyAuth(view, step.auth);
	}
}

function compact({ state }: KeyspaceContext, revision: number): void {
	if (revision > state.compactRevision && revision <= state.revision) {
		beginCompaction(state, revision);
	}
}

function copyLeases({ view, latest }: KeyspaceContext, { granted, removed, revision }: Extract<Step, { kind: 'leases' }>): void {
	for (const [id, ttl] of granted) {
		LEASES.put(view, { id: BigInt(id), ttl, remaining: 0 });
	}
	for (const id of removed.map(BigInt)) {
		const keys = LEASES.keysOf(view, id);
		// A newer key may belong to a new lease with the same ID. Older keys are deleted by records that are still to come.
		let hasNewerKey = false;
		for (const key of keys) {
			hasNewerKey ||= (latest.get(view, key)?.main ?? 0) > revision;
		}
		if (!hasNewerKey) {
			for (const key of keys) {
				LEASES.detach(view, id, key);
			}
			LEASES.remove(view, id);
		}
	}
}

function hasLeases(view: ReadView): boolean {
	let isFound = false;
	LEASES.scan(view, null, () => {
		isFound = true;
		return false;
	});
	return isFound;
}
