/** Runs a Python program that uses one of Debian's client libraries against quorate and Debian's etcd, and compares the output. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { Member } from '../support/members/member.ts';
import { run } from '../support/processes/run.ts';
import { configurations } from './configurations.ts';
import { usePair } from './pair.ts';

/** Debian's Python, which has the Debian packages. Another Python may come first in PATH. */
const PYTHON = '/usr/bin/python3';
const WITHIN_MS = 120_000;

async function outputOf(program: string, member: Member): Promise<string> {
	const { hostname, port } = new URL(member.clientUrl);
	const { code, stdout, stderr } = await run(PYTHON, [program, hostname, port], { withinMs: WITHIN_MS });
	assert.equal(code, 0, `${member.name} at ${member.clientUrl}: ${stderr}`);
	// stderr is ignored, because the library's watch threads may print errors when they are stopped.
	return stdout;
}

/** `program` is a file in this folder, `library` is the Debian package that it uses, and `about` lists the features that it covers. */
export function testPythonProgram({ program, library, about }: { readonly program: string; readonly library: string; readonly about: string }): void {
	const path = fileURLToPath(new URL(program, import.meta.url));
	for (const configuration of configurations()) {
		describe(`clients: ${library} (${configuration.title})`, () => {
			const pair = usePair(configuration);
			test(`clients: ${library} (${configuration.title}): ${about}`, async () => {
				const { quorate, etcd } = pair();
				const [actual, expected] = await Promise.all([outputOf(path, quorate), outputOf(path, etcd)]);
				assert.equal(actual, expected, 'the results from quorate (actual) and etcd (expected) differ');
			});
		});
	}
}
