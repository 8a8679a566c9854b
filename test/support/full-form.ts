/**
 * Distinguishes the full run (`npm run prove -- ROW`) from the short run (`npm test`). The additional cases of a file run only in
 * the full run. A test in test/tidy checks that every file with such tests belongs to a row.
 */
import { type TestContext, test } from 'node:test';

/** True in the full run. prove.ts sets the variable. */
export const isFullForm = process.env['FULL'] === '1';

type Work = (t: TestContext) => Promise<void> | void;

/** Defines a test for the full run only. The short run does not register it, so that no test is reported as skipped. */
export function fullTest(title: string, work: Work): void {
	if (isFullForm) {
		test(title, work);
	}
}
