/**
 * Runs the procedures of docs/how-to/upgrades.md verbatim: three members of 0.1.0 are upgraded and downgraded, and one is upgraded again. Each
 * machine is a directory. Shell functions replace systemctl, git and npm: they stop and start a member, and select its release. ETCDCTL=real runs the
 * downgrade commands with etcdctl 3.7.4. The full form also returns from this build to each of the other releases.
 */
// Tier: extended
// Needs: linux
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { buildEtcdctl } from '../support/from-etcd/etcd-from-go.ts';
import { fullTest } from '../support/full-form.ts';
import { blockWith, runScript } from '../support/manual/shell-pages.ts';
import { withFreshPorts } from '../support/members/member.ts';
import { type Release, releaseCommand, toShellCommand } from '../support/members/releases.ts';
import { freePorts } from '../support/network/free-ports.ts';

const PAGE = readFileSync(new URL('../../docs/how-to/upgrades.md', import.meta.url), 'utf8');
const MACHINES = [1, 2, 3] as const;

function inline(fragment: string): string {
	const found = [...PAGE.matchAll(/`([^`\n]+)`/g)].map(([, command = '']) => command).find((command) => command.includes(fragment));
	assert.ok(found !== undefined, `the page has no command with ${fragment}`);
	return found;
}

const prelude = ({ release, old, current }: Readonly<Record<string, string>>): string => `set -e -o pipefail
export PATH="$PWD:$PATH" ETCDCTL_API=3 ETCDCTL_ENDPOINTS=http://10.0.0.1:2379 ETCDCTL_COMMAND_TIMEOUT=60s
home=$PWD
declare -A pid installed
trap 'kill -9 $(jobs -rp) 2> /dev/null || true' EXIT
old() { exec ${old} "$@"; }
current() { exec ${current} "$@"; }
git() { case "$*" in pull) installed[$machine]=current;; 'checkout ${release}') installed[$machine]=old;; *) false;; esac; }
npm() { [ "$*" = install ]; }
systemctl() {
	cd $home
	case "$*" in
	'stop quorate') kill \${pid[$machine]}; wait \${pid[$machine]};;
	'start quorate') \${installed[$machine]} --config-file machine$machine/quorate.yml 2>> m$machine.log & pid[$machine]=$!;;
	*) false;;
	esac
}
healthy() { for try in $(seq 300); do ${inline('endpoint health')} > /dev/null 2>&1 && return; sleep 0.3; done; false; }
check() { "$@" || [ $? -le 2 ]; }
keys() { etcdctl get --prefix '' --write-out fields | grep -vE 'MemberID|RaftTerm'; }
data() { keys; quorate ctl tenant list | cut -c1-40; }
`;

/** Prints a marker by which the test finds the output that follows. */
const section = (name: string): string => `echo '== ${name}'`;

function on(machine: number, commands: string): string {
	const local = commands.replaceAll('/opt/quorate', `machine${machine}`).replaceAll('/etc/quorate.yml', `machine${machine}/quorate.yml`);
	return `machine=${machine}\n${local}`;
}

function configuration(machine: number): string {
	const [client, peer] = [2379, 2380].map((port) => `http://10.0.0.${machine}:${port}`);
	return `mkdir machine${machine}; installed[${machine}]=old; cat > machine${machine}/quorate.yml <<END
name: m${machine}
data-dir: $home/machine${machine}/data
listen-client-urls: ${client}
advertise-client-urls: ${client}
listen-peer-urls: ${peer}
initial-advertise-peer-urls: ${peer}
initial-cluster: ${MACHINES.map((each) => `m${each}=http://10.0.0.${each}:2380`).join(',')}
END`;
}

/** `ctl` is the program that runs the downgrade commands. */
function steps(ctl: string): readonly string[] {
	const downgrade = (commands: string): string => commands.replaceAll('quorate ctl', ctl);
	// The checks may report problems of the test machine, such as a data directory on tmpfs.
	const checks = blockWith(PAGE, 'upgrade --check').replaceAll(/^/gm, 'check ');
	const versions = checks.split('\n')[0] ?? '';
	const waiting = inline('compressed_values');
	const roll = (fragment: string): readonly string[] => MACHINES.flatMap((machine) => [on(machine, blockWith(PAGE, fragment)), 'healthy']);
	return [
		...MACHINES.flatMap((machine) => [configuration(machine), on(machine, 'systemctl start quorate')]),
		'healthy',
		'etcdctl put a 1; etcdctl put a 2; etcdctl put b 3; quorate ctl tenant set t --prefix /t/ --max-keys 5; data > before',
		section('before'),
		on(1, checks),
		inline('snapshot save'),
		inline('endpoint status --cluster'),
		...roll('git pull'),
		section('upgraded'),
		'data | diff before -',
		// The earlier release cannot start until this value has been decompressed.
		`until etcdctl put large $(seq -s , -f 'item-%06g' 1000) && ${waiting} | grep -q ' [1-9]'; do sleep 0.3; done; data > before`,
		versions,
		downgrade(blockWith(PAGE, 'downgrade validate')),
		section('enabled'),
		`${inline('quorate ctl endpoint status')} --write-out fields`,
		downgrade(inline('downgrade cancel')),
		section('canceled'),
		versions,
		downgrade(blockWith(PAGE, 'downgrade validate')),
		...MACHINES.map((machine) => `until ${waiting.replace('0.1:', `0.${machine}:`)} | grep -q ' 0$'; do sleep 0.3; done`),
		...roll('git checkout 97e76144'),
		section('downgraded'),
		'data | diff before -',
		versions,
		on(1, blockWith(PAGE, 'git pull')),
		'healthy',
		// The member needs some time to learn the versions of the others.
		`for try in $(seq 100); do ${downgrade('quorate ctl downgrade validate 0.1')} && break; sleep 0.3; done`,
		section('again'),
		versions,
		'data | diff before -',
		'etcdctl endpoint hashkv --cluster',
	];
}

/** Starts a cluster of this build with a tenant and a compressed value, and returns to the release. */
function stepsBackTo(release: Release, ctl: string): readonly string[] {
	const waiting = inline('compressed_values');
	const preparation = [
		inline('tenant remove').replace('NAME', 't'),
		blockWith(PAGE, 'downgrade validate').replaceAll('quorate ctl', ctl),
		...MACHINES.map((machine) => `until ${waiting.replace('0.1:', `0.${machine}:`)} | grep -q ' 0$'; do sleep 0.3; done`),
	];
	const isPrerelease = release === '9ac9c4e';
	const example = isPrerelease ? '97e76144' : '54ff9dc3';
	const install = blockWith(PAGE, `git checkout ${example}`).replace(example, release);
	const dump = isPrerelease ? 'keys' : 'data';
	return [
		...MACHINES.flatMap((machine) => [configuration(machine), on(machine, 'git pull; systemctl start quorate')]),
		'healthy',
		`until etcdctl put large $(seq -s , -f 'item-%06g' 1000) && ${waiting} | grep -q ' [1-9]'; do sleep 0.3; done`,
		`quorate ctl tenant set t --prefix /t/ --max-keys 5; ${dump} > before`,
		...(isPrerelease ? preparation : []),
		...MACHINES.flatMap((machine) => [on(machine, install), 'healthy']),
		...MACHINES.map((machine) => `ETCDCTL_ENDPOINTS=http://10.0.0.${machine}:2379 ${dump} | diff before -`),
		'etcdctl put after downgrade',
		section('downgraded'),
	];
}

async function runPage(release: Release, stepsWith: (ctl: string) => readonly string[]): Promise<Awaited<ReturnType<typeof runScript>>> {
	const [old, current] = [toShellCommand(await releaseCommand(release)), toShellCommand(await releaseCommand('current'))];
	const ctl = process.env['ETCDCTL'] === 'real' ? await buildEtcdctl() : 'quorate ctl';
	const addresses = MACHINES.flatMap((machine) => [`10.0.0.${machine}:2379`, `10.0.0.${machine}:2380`]);
	const free = await freePorts(addresses.length);
	const script = `${prelude({ release, old, current })}${stepsWith(ctl).join('\n')}\n`;
	return runScript(addresses.reduce((text, address, i) => text.replaceAll(address, `127.0.0.1:${free[i]}`), script));
}

test('compat: the upgrades page: its commands upgrade and downgrade a cluster without losing data', async () => {
	const { stdout, transcript } = await withFreshPorts(() => runPage('97e76144', steps));
	const output = (name: string): string => stdout.split(`== ${name}\n`)[1]?.split('\n== ')[0]?.replaceAll(/\n +/g, ' ') ?? '';
	assert.match(output('before'), /no member reports a cluster version[\s\S]*opens the data without converting it/, transcript);
	assert.match(output('upgraded'), /the cluster version is 5[\s\S]*Downgrade validate success[\s\S]*Downgrade enable success/, transcript);
	assert.match(output('enabled'), /"DowngradeTargetVersion" : "0.1.0"\n"DowngradeEnabled" : true[\s\S]*Downgrade cancel success/, transcript);
	assert.match(output('canceled'), /the cluster version is 5/, transcript);
	assert.equal(output('downgraded').match(/m\d 0\.1\.0/g)?.length, MACHINES.length, transcript);
	assert.match(output('again'), /the cluster version is 2/, transcript);
	assert.doesNotMatch(output('again'), /a downgrade to/, transcript);
	const hashes = [...output('again').matchAll(/^http:\S+, (\d+)$/gm)].map(([, hash]) => hash);
	assert.deepEqual([hashes.length, new Set(hashes).size], [MACHINES.length, 1], transcript);
});

for (const release of ['54ff9dc3', '052b9a85', '6b736ae3', '01220145', '2b6cf482', 'c930bd53', '9ac9c4e'] as const) {
	fullTest(`compat: the upgrades page: its commands return a cluster to ${release} without losing data`, async () => {
		const { stdout, transcript } = await withFreshPorts(() => runPage(release, (ctl) => stepsBackTo(release, ctl)));
		assert.match(stdout, /== downgraded/, transcript);
	});
}
