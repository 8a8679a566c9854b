/**
 * Executes a doc page in a directory that stands in for the reader's checkout, with the `quorate` command installed. Only the ports are replaced,
 * with free ones. As for the reader, the code that runs is the output of `npm run build`.
 */
import assert from 'node:assert/strict';
import { chmodSync, cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { makeTempDirectory } from '../cleanup.ts';
import { PLACEMENT_ENVIRONMENT } from '../members/member.ts';
import { freePorts } from '../network/free-ports.ts';
import { followSteps } from './page-follow.ts';
import type { PageStep } from './page-steps.ts';
import type { Workspace } from './page-terminals.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const ADDRESS = /\b(127\.0\.0\.1|localhost):(\d{4,5})\b/g;
const CLIENT_PORT = 2379;
const PEER_PORT = 2380;
/** The ports of config/cluster-3, which `npm run cluster` starts. */
const CLUSTER_PORTS = [CLIENT_PORT, PEER_PORT, 22379, 22380, 32379, 32380];

type Replace = (text: string) => string;

/** `member` is the client port of a running member, for pages that do not start their own. */
export async function followPage(steps: readonly PageStep[], member: number | null = null): Promise<void> {
	const replace = await withFreePorts(steps, member);
	const replaced = steps.map((step) => ({ ...step, text: replace(step.text) }));
	await followSteps(replaced, makeWorkspace(replace));
}

async function withFreePorts(steps: readonly PageStep[], member: number | null): Promise<Replace> {
	const printed = steps.flatMap(({ text }) => [...text.matchAll(ADDRESS)].map(([, , port]) => Number(port)));
	const ports = [...new Set([...CLUSTER_PORTS, ...printed])];
	const free = [...(await freePorts(ports.length))];
	free[ports.indexOf(CLIENT_PORT)] = member ?? free[ports.indexOf(CLIENT_PORT)] ?? 0;
	return (text) => text.replace(ADDRESS, (_, host: string, port: string) => `${host}:${free[ports.indexOf(Number(port))]}`);
}

/** Sets up what the reader has: a built checkout, the `quorate` command, and the etcd3 package for example programs. */
function makeWorkspace(replace: Replace): Workspace {
	const directory = makeTempDirectory('page');
	assert.ok(existsSync(join(ROOT, 'dist')), 'dist is missing: run npm run build');
	for (const name of ['dist', 'package.json', 'config']) {
		cpSync(join(ROOT, name), join(directory, name), { recursive: true });
	}
	symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'));
	for (const name of ['a', 'b', 'c'].map((member) => `cluster-3/${member}.yml`)) {
		const path = join(directory, 'config', name);
		writeFileSync(path, replace(readFileSync(path, 'utf8')));
	}
	const client = replace(`127.0.0.1:${CLIENT_PORT}`);
	installQuorate(directory, `http://${client}`, `http://${replace(`127.0.0.1:${PEER_PORT}`)}`);
	const path = [join(directory, 'bin'), join(ROOT, 'node_modules/.bin'), process.env['PATH']].join(delimiter);
	return { directory, env: { ...PLACEMENT_ENVIRONMENT, PATH: path, ETCDCTL_API: '3', ETCDCTL_ENDPOINTS: client } };
}

/** Installs a wrapper that substitutes the free ports for the default URLs when a command line sets none. */
function installQuorate(directory: string, client: string, peer: string): void {
	const bin = join(directory, 'bin');
	mkdirSync(bin);
	const quorate = `node '${join(directory, 'dist/src/cli/launcher.js')}'`;
	const script = `#!/bin/bash
case " $* " in
	*' pki '* | *' import '* | *' check '* | *--version* | *--help* | *config-file* | *listen-client-urls*) exec ${quorate} "$@" ;;
	*) exec ${quorate} "$@" --listen-client-urls ${client} --advertise-client-urls ${client} --listen-peer-urls ${peer} --initial-advertise-peer-urls ${peer} ;;
esac
`;
	writeFileSync(join(bin, 'quorate'), script);
	chmodSync(join(bin, 'quorate'), 0o755);
}
