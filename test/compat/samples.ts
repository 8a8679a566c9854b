/** Gives access to the sample data of earlier releases (one folder per commit), and dumps everything that a member stores with the `tell` script. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { makeTempDirectory } from '../support/cleanup.ts';
import type { Member } from '../support/members/member.ts';
import { run } from '../support/processes/run.ts';

const HERE = fileURLToPath(new URL('.', import.meta.url));

export class Samples {
	readonly #commit: string;

	constructor(commit: string) {
		this.#commit = commit;
	}

	path(name: string): string {
		return path.join(HERE, this.#commit, name);
	}

	lines(name: string): string[] {
		return readFileSync(this.path(name), 'utf8').trimEnd().split('\n');
	}

	/** Unpacks an archive into a temporary directory, and returns the path of its contents. */
	async unpack(name: string, suffix = 'tar.gz'): Promise<string> {
		const directory = makeTempDirectory('compat');
		const { code, stderr } = await run('tar', ['xzf', this.path(`${name}.${suffix}`), '-C', directory]);
		assert.equal(code, 0, stderr);
		return path.join(directory, name);
	}
}

export async function dumpMember(member: Member): Promise<string[]> {
	const { code, stdout, stderr } = await run(path.join(HERE, 'tell'), [new URL(member.clientUrl).host]);
	assert.equal(code, 0, stderr);
	return stdout.trimEnd().split('\n');
}
