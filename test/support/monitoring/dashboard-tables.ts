/** Reads the dashboard's tables as a user does: by the titles of their columns. */
import type { Page } from 'playwright-core';

export type TableRow = Readonly<Record<string, string>>;

const ROWS = `[...document.querySelectorAll('main tbody tr')].map((row) =>
	Object.fromEntries([...row.cells].map((cell) => [cell.dataset.title, cell.innerText.trim()])))`;

/** Returns the rows of all tables that have this column, in order. */
export async function rowsWith(page: Page, column: string): Promise<readonly TableRow[]> {
	return (await page.evaluate<readonly TableRow[]>(ROWS)).filter((row) => column in row);
}
