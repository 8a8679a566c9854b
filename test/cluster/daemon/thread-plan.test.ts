/** Compares the threads that `config check` and the startup log report with the threads that the kernel lists for the member. */
// Needs: linux
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { quorateCommand, startMember } from '../../support/members/member.ts';
import { run } from '../../support/processes/run.ts';

/** Excludes the threads of Node and V8. */
const ACTOR_THREAD = /^(actors$|(raft|log|store|peer|watch|api)\b)/;

function kernelThreads(pid: number): readonly string[] {
	const names = readdirSync(`/proc/${pid}/task`).map((id) => readFileSync(`/proc/${pid}/task/${id}/comm`, 'utf8').trim());
	return [...new Set(names.filter((name) => ACTOR_THREAD.test(name)))].sort();
}

for (const [flags, warningCount] of [
	[{ placement: 'auto', 'api-workers': '0' }, 0],
	[{ placement: 'own', 'api-workers': '2', 'watch-workers': '3' }, 1],
	[{ placement: 'raft+log+peer,store,watch+api', 'api-workers': '0' }, 0],
] as const) {
	test(`cluster: thread plan: ${flags.placement}: config check and the log report the real threads, and any idle watch worker`, async (t) => {
		const member = await startMember({ flags });
		t.after(() => member.stop());
		const { command, args } = quorateCommand(['config', 'check', ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`)]);
		const { stdout } = await run(command, args);
		const starting = JSON.parse(member.lines.find((line) => line.includes('"msg":"starting"')) ?? '');
		const reportOf = (threads: readonly string[], text: string): unknown => [threads.toSorted(), text.match(/gets? no work/g)?.length ?? 0];
		const expected = [kernelThreads(member.pid), warningCount];
		assert.deepEqual(reportOf(stdout.match(/(?<=^## +Thread )\S+/gm) ?? [], stdout), expected);
		assert.deepEqual(reportOf(starting['thread-names'], member.lines.join()), expected);
	});
}
