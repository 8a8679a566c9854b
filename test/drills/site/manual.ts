/** The pages of the tested release. */
import { existsSync } from 'node:fs';
import { Page } from '../../support/manual/page-machines.ts';
import { installationOf, TESTED } from './sandbox.ts';

/** Pages of 0.7.0 that are sections in later releases: the page and the heading of each. */
const SECTIONS: Readonly<Record<string, readonly [string, string]>> = {
	'joined-members.md': ['cluster.md', 'Members that joined with a token'],
	'certificates.md': ['security.md', 'Manage certificates'],
	'wal-dir.md': ['disks.md', 'The WAL on its own disk'],
	'../reference/etcd-commands.md': ['../reference/ctl.md', 'etcdutl'],
};

/** `name` is relative to docs/how-to. */
export function page(name: string): Page {
	const docs = `${installationOf(TESTED)}/docs`;
	const section = SECTIONS[name];
	return section === undefined || existsSync(`${docs}/how-to/${name}`) ? new Page(name, { docs }) : new Page(section[0], { docs, from: section[1] });
}

/** Splits a code block into its commands. */
export function commandsOf(block: string): readonly string[] {
	return block.replace(/\s*\\\n\s*/g, ' ').split('\n');
}
