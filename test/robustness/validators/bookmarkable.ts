/**
 * Bookmarkable: after a progress notification for a revision, no event at or below that revision arrives, in the same session or a later one. Within
 * a session, progress is never below an earlier notification or event (etcd-io/etcd#15220). It may go back between sessions, because another member
 * may lag behind.
 */
import { batchesOf, byWatcher, describeSession } from '../batches.ts';
import type { Validator } from './validator.ts';

export const bookmarkable: Validator = ({ sessions }) => {
	const problems: string[] = [];
	for (const own of byWatcher(sessions).values()) {
		let bookmark = 0;
		for (const session of own) {
			let lastProgress = 0;
			let lastEvent = 0;
			for (const { kind, revision, events } of batchesOf(session)) {
				const early = events.find(({ kv }) => kv.mod <= bookmark);
				if (early !== undefined) {
					problems.push(`${describeSession(session)} received revision ${early.kv.mod} after progress up to ${bookmark}`);
				}
				lastEvent = events.at(-1)?.kv.mod ?? lastEvent;
				if (kind === 'progress') {
					if (revision < lastEvent) {
						problems.push(`${describeSession(session)} received progress up to ${revision} after an event of revision ${lastEvent}`);
					}
					if (revision < lastProgress) {
						problems.push(`${describeSession(session)} received progress up to ${revision} after progress up to ${lastProgress}`);
					}
					lastProgress = revision;
					bookmark = Math.max(bookmark, revision);
				}
			}
		}
	}
	return problems;
};
