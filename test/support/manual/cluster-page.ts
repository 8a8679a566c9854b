/**
 * Builds a shell script that starts members with the flags of docs/how-to/cluster.md, and runs the commands of join-tokens.md as printed. Each machine
 * is a loopback address, and the script must run in private network and mount namespaces, where these addresses and /var/lib are unused. Names,
 * directories and IDs are filled in as the pages instruct.
 */
import { readFileSync } from 'node:fs';
import { EXIT_CODES } from '../../../src/base/exit-codes.ts';
import { blockWith } from './shell-pages.ts';

const HOW_TO = new URL('../../../docs/how-to/', import.meta.url);
const PRELUDE = `for i in 1 2 3 4; do ip address add 10.0.0.$i/32 dev lo; done
mount -t tmpfs tmpfs /var/lib
trap 'kill $(jobs -p) 2> /dev/null || true; wait' EXIT
ready() { curl -s -o /dev/null --retry 120 --retry-delay 1 --retry-all-errors --fail "$1"; }
within() { timeout 120 sh -c "until $1; do sleep 0.2; done"; }
printed() { within "grep -q -- --join-token $1" && grep -- '^  quorate --join' "$1"; }
exited() { local code=0; wait "$1" || code=$?; [ "$code" = ${EXIT_CODES.member_removed} ]; }
`;
const UNTIL_M4_VOTES = `within "etcdctl member list | grep -q ', started, m4,.*, false$'"`;

/** Starts three members, adds m4 and removes it again, and then replaces m3 with a new m4. */
export function scriptOfClusterPage(): string {
	const [page = '', tokens = ''] = ['cluster', 'join-tokens'].map((name) => readFileSync(new URL(`${name}.md`, HOW_TO), 'utf8'));
	const first = blockWith(page, '--name m1 --data-dir /var/lib/quorate');
	const others = [2, 3].map((i) =>
		first
			.replace('--name m1', `--name m${i}`)
			.replace('/var/lib/quorate', `/var/lib/quorate-${i}`)
			.replace(',http://127.0.0.1:2379', '')
			.replaceAll(/(urls )http:\/\/10\.0\.0\.1/g, `$1http://10.0.0.${i}`),
	);
	return `${PRELUDE}${[first, ...others].map((command, i) => `${command} 2> machine-${i + 1}.log &\nm${i + 1}=$!`).join('\n')}
for i in 1 2 3; do ready http://10.0.0.$i:2379/health; done
export ETCDCTL_API=3 ETCDCTL_ENDPOINTS=http://10.0.0.1:2379,http://10.0.0.2:2379,http://10.0.0.3:2379
etcdctl endpoint health
${blockWith(tokens, 'quorate member add m4 --join')} > add.txt
$(printed add.txt) --data-dir /var/lib/quorate-4 2> machine-4.log &
m4=$!
${UNTIL_M4_VOTES}
etcdctl member remove "$(etcdctl member list | grep ', m4,' | cut -d, -f1)"
exited $m4
rm -r /var/lib/quorate-4
${blockWith(tokens, 'quorate member replace m3 m4')} > replace.txt &
replacing=$!
$(printed replace.txt) --data-dir /var/lib/quorate-4 2>> machine-4.log &
wait $replacing
exited $m3
${UNTIL_M4_VOTES}
etcdctl member list
`;
}
