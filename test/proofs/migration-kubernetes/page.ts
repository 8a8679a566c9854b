/** Runs the blocks of docs/how-to/live-migration.md as printed, with the addresses and paths of a test's clusters. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { makeTempDirectory } from '../../support/cleanup.ts';
import type { MigrationPair } from '../../support/from-etcd/migration-pair.ts';
import { blockWith } from '../../support/manual/shell-pages.ts';
import { type Member, quorateCommand } from '../../support/members/member.ts';
import { type RunResult, run } from '../../support/processes/run.ts';
import { WITHIN_MS } from './control-plane.ts';

const PAGE = readFileSync(new URL('../../../docs/how-to/live-migration.md', import.meta.url), 'utf8');

export interface PagePaths {
	readonly pki: string;
	readonly manifest: string;
	readonly restoreTool: string;
}

export class Page {
	readonly #directory = makeTempDirectory('page');
	readonly #pair: MigrationPair;
	readonly #paths: PagePaths;

	constructor(pair: MigrationPair, paths: PagePaths) {
		this.#pair = pair;
		this.#paths = paths;
	}

	/** Runs the block that contains `needle` on the machine of an etcd member, after the page's definitions, with `flags` appended. */
	attempt(needle: string, member: Member = this.#pair.etcd[0], flags = ''): Promise<RunResult> {
		const { etcd, quorate } = this.#pair;
		const urls = { 2379: etcd.map((each) => each.clientUrl), 2380: etcd.map((each) => each.peerUrl), 3379: quorate.map((each) => each.clientUrl) };
		const blocks = `${blockWith(PAGE, 'export ETCDCTL_ENDPOINTS')}\n${blockWith(PAGE, needle)}${flags}`
			.replace(/^NAME=.*/m, `NAME=${member.name} PEER_URL=${member.peerUrl}`)
			.replaceAll(/https:\/\/10\.0\.0\.(\d):(\d+)/g, (_, machine, port) => urls[port][machine - 1])
			.replaceAll('/etc/kubernetes/pki/etcd', this.#paths.pki)
			.replaceAll('/etc/kubernetes/manifests/kube-apiserver.yaml', this.#paths.manifest)
			.replaceAll('/var/lib/etcd', member.dataDir);
		assert.doesNotMatch(blocks, /10\.0\.0\.|\/etc\/|\/var\/lib\//, 'an address or a path of the page was not replaced');
		const { command, args } = quorateCommand([], 'launcher');
		const script = [
			`quorate() { ${[command, ...args].map((arg) => `'${arg}'`).join(' ')} "$@"; }`,
			`etcdutl() { '${this.#paths.restoreTool}' "$@"; }`,
			blocks,
		];
		const env = { ETCDCTL_DIAL_TIMEOUT: '60s' };
		return run('bash', ['-euc', script.join('\n')], { cwd: this.#directory, env, withinMs: WITHIN_MS });
	}

	/** Asserts that the block succeeds, and returns its output. */
	async run(needle: string, member?: Member, flags = ''): Promise<string> {
		const { code, stdout, stderr } = await this.attempt(needle, member, flags);
		assert.equal(code, 0, `${needle}: ${stdout}${stderr}`);
		return stdout;
	}
}
