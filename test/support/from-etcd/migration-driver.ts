/** The stock Go client of the benchmark, for the measurements of a migration. */
import { Driver } from '../loads/driver.ts';
import { type MigrationPair, ROOT } from './migration-pair.ts';

/** The client is identified as root by its certificate. */
export async function openClient(pair: MigrationPair, members): Promise<Driver> {
	const driver = new Driver(1, { ca: pair.pki.ca, ...(await pair.pki.issue(ROOT.name)) });
	await driver.run({ mode: 'connect', endpoints: members.map(({ clientUrl }) => clientUrl), connections: members.length });
	return driver;
}
