/**
 * Tests the packages that `npm run package` builds for this machine's architecture, by using them as intended. It is not part of npm test: use npm
 * run prove -- packages. It needs Debian's packages, and root to create the simulated hosts.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { parse, parseAllDocuments } from 'yaml';
import { makeTempDirectory, trackChild } from '../support/cleanup.ts';
import { freePorts } from '../support/network/free-ports.ts';
import { DebianRoot } from './debian-root.ts';
import { ContainerHosts, type Host, stopContainer } from './hosts.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const OUTPUT = join(ROOT, 'packages');
const COMMAND = '/usr/bin/quorate';
const ARCHIVE_BYTES_MAX = 60_000_000;

function run(program: string, args: readonly string[]): string {
	const { status, stdout, stderr } = spawnSync(program, args, { cwd: ROOT, encoding: 'utf8', maxBuffer: 2 ** 26 });
	assert.equal(status, 0, `${program} ${args.join(' ')}\n${stdout}${stderr}`);
	return stdout;
}

function build(): string {
	run('npm', ['run', 'package', '--', '--arch', process.arch]);
	return readFileSync(join(OUTPUT, 'SHA256SUMS'), 'utf8');
}

function built(pattern: string): string {
	const [name] = globSync(pattern, { cwd: OUTPUT });
	return join(OUTPUT, name ?? assert.fail(`${pattern} is not in ${readdirSync(OUTPUT).join(', ')}`));
}

interface Image {
	readonly root: string;
	readonly config: { readonly Entrypoint: readonly string[]; readonly Healthcheck: { readonly Test: readonly string[] } };
}

/** Unpacks the layers that manifest.json lists, as `docker load` does. */
function unpackImage(): Image {
	const directory = makeTempDirectory('image');
	const root = join(directory, 'root');
	mkdirSync(root);
	run('tar', ['-xf', built('quorate-[0-9]*.oci.tar'), '-C', directory]);
	const [{ Layers, Config }] = JSON.parse(readFileSync(join(directory, 'manifest.json'), 'utf8')) as [{ Layers: string[]; Config: string }];
	for (const layer of Layers) {
		run('tar', ['-xzf', join(directory, layer), '-C', root]);
	}
	return { root, config: (JSON.parse(readFileSync(join(directory, Config), 'utf8')) as Image).config };
}

let checksums = '';
let image: Image;

before(() => {
	checksums = build();
	image = unpackImage();
	console.log(`figure: ${run('sh', ['-c', 'cd packages && ls -s --block-size=MB'])}`);
});

test('packages: archive: is at most 60 MB', () => {
	assert.ok(readFileSync(built('*.tar.gz')).length <= ARCHIVE_BYTES_MAX);
});

test('packages: archive: serves requests without an installed Node, and keeps its keys across a restart', async (t) => {
	const directory = makeTempDirectory('archive');
	run('tar', ['-xzf', built('*.tar.gz'), '-C', directory]);
	const programs = join(directory, 'programs');
	mkdirSync(programs);
	for (const name of ['dirname', 'readlink']) {
		symlinkSync(run('sh', ['-c', `command -v ${name}`]).trim(), join(programs, name));
	}
	const command = join(programs, 'quorate');
	symlinkSync(join(directory, readdirSync(directory).find((name) => name.startsWith('quorate-')) ?? '', 'bin/quorate'), command);
	const [client, peer] = await freePorts(2);
	const url = `http://127.0.0.1:${client}`;
	const flags = ['--data-dir', join(directory, 'data'), '--listen-client-urls', url, '--advertise-client-urls', url];
	const environment = { PATH: programs, ETCD_LISTEN_PEER_URLS: `http://127.0.0.1:${peer}` };
	const ctl = (...args: readonly string[]): string =>
		spawnSync(command, ['ctl', '--endpoints', url, ...args], { env: environment, encoding: 'utf8' }).stdout;
	for (const args of [
		['put', 'a', 'b'],
		['get', 'a'],
	]) {
		const member = spawn(command, flags, { env: environment, stdio: ['ignore', 'ignore', 'pipe'] });
		trackChild(member);
		t.after(() => member.kill('SIGKILL'));
		await waitForLog(member, 'ready to serve client requests');
		assert.equal(ctl(...args), args[0] === 'put' ? 'OK\n' : 'a\nb\n');
		const ended = once(member, 'exit');
		member.kill('SIGTERM');
		assert.deepEqual(await ended, [0, null]);
	}
});

async function waitForLog(member: ChildProcess, text: string): Promise<void> {
	let all = '';
	for await (const chunk of member.stderr?.setEncoding('utf8').iterator({ destroyOnReturn: false }) ?? []) {
		all += chunk;
		if (all.includes(text)) {
			member.stderr?.resume();
			return;
		}
	}
	assert.fail(`the member exited before it logged "${text}":\n${all}`);
}

/** Starts three members, each on its own host with its own environment. They must replicate a write, pass the health check, and exit with code 0. */
async function checkCluster(hosts: readonly (Host & { readonly environment: NodeJS.ProcessEnv })[]): Promise<void> {
	const machines = new ContainerHosts(image.root, hosts);
	try {
		const members = await Promise.all(hosts.map(({ name, environment }) => machines.start(name, environment)));
		const [first, second, third] = hosts.map(({ name }) => name) as [string, string, string];
		assert.deepEqual(await machines.run(first, [COMMAND, 'ctl', 'put', 'a', 'b']), { code: 0, output: 'OK\n' });
		assert.deepEqual(await machines.run(second, [COMMAND, 'ctl', 'get', 'a']), { code: 0, output: 'a\nb\n' });
		const health = await machines.run(third, image.config.Healthcheck.Test.slice(1));
		assert.equal(health.code, 0, health.output);
		const codes = await Promise.all(members.map(stopContainer));
		assert.deepEqual(codes, [0, 0, 0]);
		assert.notEqual((await machines.run(third, image.config.Healthcheck.Test.slice(1))).code, 0);
	} finally {
		machines.close();
	}
}

test('packages: image: the members of config/compose.yml form a cluster', async () => {
	const { services } = parse(readFileSync(join(ROOT, 'config/compose.yml'), 'utf8'), { merge: true }) as {
		services: Readonly<Record<string, { environment: NodeJS.ProcessEnv }>>;
	};
	await checkCluster(Object.entries(services).map(([name, { environment }]) => ({ name, names: [name], environment })));
});

interface Variable {
	readonly name: string;
	readonly value?: string;
}

test('packages: image: the pods of config/kubernetes/quorate.yml form a cluster', async () => {
	const documents = parseAllDocuments(readFileSync(join(ROOT, 'config/kubernetes/quorate.yml'), 'utf8')).map((document) => document.toJS());
	const set = documents.find(({ kind }) => kind === 'StatefulSet');
	const variables: readonly Variable[] = set.spec.template.spec.containers[0].env;
	const pods = [0, 1, 2].map((i) => {
		const name = `quorate-${i}`;
		const environment = Object.fromEntries(variables.map((each) => [each.name, (each.value ?? name).replaceAll('$(ETCD_NAME)', name)]));
		return { name, names: [`${name}.${set.spec.serviceName}`], environment };
	});
	await checkCluster(pods);
});

test('packages: SHA256SUMS has the checksum of every other file', () => {
	const checked = run('sh', ['-c', 'cd packages && sha256sum --check SHA256SUMS']).match(/^.+(?=: OK$)/gm);
	assert.deepEqual(
		checked,
		readdirSync(OUTPUT)
			.filter((name) => name !== 'SHA256SUMS')
			.sort(),
	);
});

test('packages: the Debian package and the archive include the manual', () => {
	assert.match(run('dpkg-deb', ['--contents', built('*.deb')]), /\/usr\/share\/doc\/quorate\/docs\/README\.md$/m);
	assert.match(run('tar', ['--list', '--file', built('*.tar.gz')]), /quorate-[^/]+\/docs\/README\.md$/m);
});

test('packages: deb: lintian reports no errors and no warnings', () => {
	run('lintian', ['--fail-on', 'error,warning', built('*.deb')]);
});

test('packages: deb: quorate is the only command on the PATH', () => {
	assert.deepEqual(run('dpkg-deb', ['--contents', built('*.deb')]).match(/(?<= \.)\S*\/s?bin\/\S+/g), [COMMAND]);
});

/** The minimal system cannot resolve localhost, which is in etcd's default URLs. */
const START_ETCD = `etcd --data-dir /tmp/etcd --listen-peer-urls http://127.0.0.1:2380 \\
	--listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 >/dev/null 2>&1 &
etcdctl --command-timeout 60s endpoint health >&2`;

test('packages: deb: on a minimal Debian system with etcd', async (t) => {
	const root = new DebianRoot(built('*.deb'));
	const listFiles = (): string => root.run('find /usr /etc /var/cache /var/lib -path /var/lib/dpkg -prune -o -path "*quorate*" -print');
	root.run('dpkg --install /package.deb');
	await t.test('the installed member serves a write', () => {
		assert.equal(root.withMember('quorate ctl put a b'), 'OK\n');
	});
	await t.test('an upgrade keeps the settings and the data', () => {
		root.run('echo ETCD_LOG_LEVEL=warn >> /etc/default/quorate; dpkg --install /package.deb');
		assert.equal(root.withMember('tail -1 /etc/default/quorate; quorate ctl get a'), 'ETCD_LOG_LEVEL=warn\na\nb\n');
	});
	await t.test('a purge leaves only the data', () => {
		root.run('dpkg --purge quorate');
		assert.equal(listFiles().replace(/^\/var\/lib\/quorate\/.*\n/gm, ''), '/var/lib/quorate\n');
	});
	await t.test('a first installation starts the service only if etcd does not have its port', () => {
		root.run(`mkdir -p /run/systemd/system; printf '#!/bin/sh\\necho "$@" >> /calls\\n' > /usr/bin/systemctl; chmod +x /usr/bin/systemctl`);
		root.run('rm -rf /var/lib/quorate /etc/systemd/system/multi-user.target.wants/etcd.service');
		const countStarts = ': > /calls; dpkg --install /package.deb >&2; grep -c restart /calls || true; dpkg --purge quorate >&2';
		assert.deepEqual([root.run(countStarts), root.run(`${START_ETCD}; ${countStarts}`)], ['1\n', '0\n']);
	});
	await t.test('an upgrade restarts the service that has the port, but does not start it beside etcd', () => {
		const countStarts = ': > /calls; dpkg --install /package.deb >&2; grep -c restart /calls || true';
		const makeInactive = `echo '[ "$2" != is-active ]' >> /usr/bin/systemctl`;
		const script = [START_ETCD, 'dpkg --install /package.deb >&2', countStarts, makeInactive, countStarts, 'dpkg --purge quorate >&2'];
		assert.equal(root.run(script.join('; ')), '1\n0\n');
	});
	await t.test('an unpacked package runs its own release', () => {
		assert.match(root.run('dpkg-deb -x /package.deb /new; /new/usr/lib/quorate/node /new/usr/bin/quorate --version'), /quorate/);
	});
	await t.test("etcd's files are unchanged", () => {
		assert.equal(root.run('dpkg --verify etcd-server etcd-client'), '');
	});
});

test('packages: two builds of the same commit are identical', () => {
	assert.equal(build(), checksums);
});
