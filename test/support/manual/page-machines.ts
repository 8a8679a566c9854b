/**
 * Runs commands from the how-to pages on several simulated machines. Machine N is the directory mN and the address 127.0.0.1N, and all machines use
 * the same two free ports. Only addresses and absolute paths are replaced. The script itself acts as the operator's machine.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { SLOW_DISK_UNDER_LOAD } from '../members/doctor.ts';
import { withFreshPorts } from '../members/member.ts';
import { freePorts } from '../network/free-ports.ts';
import { blockWith, runScript } from './shell-pages.ts';

/**
 * Shell functions for the scripts:
 *   start N COMMAND...    runs the command in the background, in the directory of machine N
 *   usual N               repeats the last start on machine N
 *   printed FILE          prints the join command that FILE contains
 *   digest N              hashes all keys of member N with their values, revisions and leases
 *   doctor_finds NAME...  waits until doctor reports exactly these findings, ignoring those about the test machine
 */
const PRELUDE = `set -E -e -o pipefail
export PATH="$PWD:$PATH" ETCDCTL_API=3 ETCDCTL_COMMAND_TIMEOUT=60s ETCD_HEARTBEAT_INTERVAL=200 ETCD_ELECTION_TIMEOUT=2000
ROOT=$PWD
SCHEME=http
declare -A pid last
mkdir m1 m2 m3 m4 tmp
trap 'kill -9 $(jobs -rp) 2> /dev/null || true' EXIT
trap 'echo "failed in line $LINENO: $BASH_COMMAND" >&2; tail -qn 2 "$ROOT"/m?.log | cut -c1-400 >&2' ERR
eventually() { local until=$((SECONDS + 90)); until "$@" > "$ROOT/last.txt" 2>&1; do [ $SECONDS -lt $until ] || { echo "never: $*" >&2; cat "$ROOT/last.txt" >&2; return 1; }; sleep 0.3; done; }
at() { local n=$1; shift; ETCDCTL_ENDPOINTS=$SCHEME://10.0.0.$n:2379 "$@"; }
start() { local n=$1; shift; last[$n]=$(printf '%q ' "$@"); (cd "$ROOT/m$n" && exec "$@") >> "$ROOT/m$n.log" 2>&1 & pid[$n]=$!; }
usual() { for n in "$@"; do eval "start $n \${last[$n]}"; done; }
ready() { for n in "$@"; do eventually at $n env ETCDCTL_COMMAND_TIMEOUT=5s ETCDCTL_DIAL_TIMEOUT=1s etcdctl get ready; done; }
ended() { for n in "$@"; do wait \${pid[$n]} || true; done; }
stop() { for n in "$@"; do kill \${pid[$n]}; done; ended "$@"; }
printed() { eventually grep -q -- --join-token "$1"; grep -- '^  quorate --join' "$1"; }
has_voters() { [ "$(at 1 etcdctl member list | grep -c ', started,.*, false$')" = $1 ]; }
digest() { at $1 etcdctl get --prefix /app/ --write-out json | sed 's/^{"header":{[^}]*}//' | sha256sum; }
same_data() { for n in "$@"; do [ "$(digest $n)" = "$DATA" ] || { echo "m$n has other data" >&2; return 1; }; done; }
write() { for i in 1 2 3 4 5; do at 1 etcdctl put /app/$1/$i "$1 $i" > /dev/null; done; DATA=$(digest 1); }
write_leased() { at 1 etcdctl put /app/leased yes --lease "$(at 1 etcdctl lease grant 3600 | cut -d' ' -f2)" > /dev/null; }
doctor_reports() {
	at 1 quorate doctor --json > "$ROOT/doctor.json" || true
	cat "$ROOT/doctor.json"
	local found=$(grep -o '"name":"[A-Za-z]*"' "$ROOT/doctor.json" | cut -d'"' -f4 | grep -vxE "$MACHINE_FINDINGS" | sort -u | xargs)
	[ "$found" = "$*" ] && grep -qE '"unseen":\\[(\\{"where":"[^"]*","why":"${SLOW_DISK_UNDER_LOAD}"\\},?)*\\]' "$ROOT/doctor.json"
}
doctor_finds() { eventually doctor_reports "$@"; }
MACHINE_FINDINGS='slowDisk|slowNetwork|cpuSaturated|memberBusy|littleMemory|littleDisk|swapped|(container|memory)FileSystem|etcdMemberCommunicationSlow|etcdHighNumberOfLeaderChanges'
`;

export class Page {
	readonly #text: string;

	/** With `from`, the text before that heading is ignored. */
	constructor(name: string, { from = '' } = {}) {
		const text = readFileSync(new URL(`../../../docs/how-to/${name}`, import.meta.url), 'utf8');
		const start = from === '' ? 0 : text.indexOf(`# ${from}\n`);
		assert.ok(start >= 0, `${name} has no heading ${from}`);
		this.#text = text.slice(start);
	}

	/** Returns the text between this heading and the next one. */
	section(heading: string): string {
		const found = this.#text.split(/^#+ /m).find((text) => text.startsWith(`${heading}\n`));
		assert.ok(found !== undefined, `the page has no heading ${heading}`);
		return found;
	}

	/** Returns the first code block that contains `needle`. For a transcript, it returns only the command. */
	block(needle: string): string {
		const block = blockWith(this.#text, needle);
		return /^\$ (.*)/.exec(block)?.[1] ?? block;
	}

	/** Returns the first inline code span that contains `needle`. */
	inline(needle: string): string {
		const found = [...this.#text.matchAll(/`([^`\n]+)`/g)].map(([, command = '']) => command).find((command) => command.includes(needle));
		assert.ok(found !== undefined, `the page has no inline command that contains ${needle}`);
		return found;
	}
}

/** Replaces the paths in `commands` with those of the machine. */
export function on(machine: number, commands: string): string {
	return commands.replaceAll('/var/lib/quorate', () => `"$ROOT"/m${machine}/quorate`).replaceAll('/tmp/quorate-of-', () => '"$ROOT"/tmp/quorate-of-');
}

/** Adapts a command that is printed for m1 to another machine's name, addresses and paths. */
export function as(machine: number, commands: string): string {
	const own = commands
		.replace('--name m1', `--name m${machine}`)
		.replaceAll('pki/m1.', `pki/m${machine}.`)
		.replace(/(urls https?:\/\/10\.0\.0\.)1/g, `$1${machine}`);
	return on(machine, machine === 1 ? own : own.replace(/,https?:\/\/127\.0\.0\.1:2379/, ''));
}

/** Runs the steps as one script. Every command must succeed. */
export function runOnMachines(steps: readonly string[]): Promise<{ readonly stdout: string; readonly transcript: string }> {
	return withFreshPorts(async () => {
		const [client, peer] = await freePorts(2);
		const script = `${PRELUDE}${steps.join('\n')}\n`;
		const local = script.replaceAll('10.0.0.', '127.0.0.1');
		return runScript(local.replace(/:2379\b/g, `:${client}`).replace(/:2380\b/g, `:${peer}`));
	});
}
