/**
 * Runs the shell blocks of docs/how-to/security.md verbatim and in order in one shell, except that `quorate` comes from this checkout and the ports
 * are replaced by free ones. The last procedure starts from a plaintext member, and its configuration lines are applied as the page instructs.
 */
// Tier: extended
// Needs: curl, etcdctl, linux
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Page } from '../support/manual/page-machines.ts';
import { runScript } from '../support/manual/shell-pages.ts';
import { withFreshPorts } from '../support/members/member.ts';
import { freePorts } from '../support/network/free-ports.ts';

const PAGE = readFileSync(new URL('../../docs/how-to/security.md', import.meta.url), 'utf8');
const SECURITY = new Page('security.md');
const PORTS = [2379, 2380, 2381, 2382];
/** Expected rejections: of a client without a certificate, one without permission, and one with a revoked certificate. */
const REFUSALS = 3;
const STARTS = 4;
const PORT_FLAGS = '--client-port 2379 --metrics-port 2381';
/** Clears the environment, because the shell still has the variables for the TLS member. */
const WRITE_WITHOUT_TLS = 'env -i PATH="$PATH" etcdctl --endpoints http://127.0.0.1:2379 --command-timeout 60s put before-tls kept > /dev/null';

/**
 * `ready` waits until the member that was started last logs that it is ready. If it exits earlier, the shell prints the end of the log and exits with
 * the same code. etcdctl's default timeout of 5 s is too short for a busy machine.
 */
const PRELUDE = `set -e -o pipefail
export PATH="$PWD:$PATH" ETCDCTL_COMMAND_TIMEOUT=60s
LOG=$PWD/member.log
stop() { kill $(jobs -rp) 2> /dev/null || true; wait || true; rm -f $LOG; }
trap stop EXIT
ready() { until grep -qs 'ready to serve client requests' $LOG; do kill -0 $! 2> /dev/null || { tail -n 5 $LOG; wait $!; }; sleep 0.2; done; echo started; }
`;

const restart = (command: string): string => `stop\n${command} > $LOG 2>&1 &\nready`;

function scriptOfPage(): string {
	const blocks = [...PAGE.matchAll(/^```(\w*)\n([\s\S]*?)\n```$/gm)].flatMap(([, language, block = '']) => (language === '' ? [block] : []));
	const [first = '', ...others] = blocks.filter((block) => !block.includes('member update'));
	return [
		PRELUDE,
		first.replace('--config-dir .', `$& ${PORT_FLAGS} --peer-port 2380`).replace(/ &$/m, () => ' > $LOG 2>&1 &\nready'),
		'curl -s --cacert pki/ca.crt https://127.0.0.1:2379/version || echo refused',
		...others,
		'mkdir ../plain; cd ../plain',
		restart(`quorate --name m1 --data-dir "$PWD/data" --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 \\
			--listen-peer-urls http://127.0.0.1:2380 --initial-advertise-peer-urls http://127.0.0.1:2380`),
		WRITE_WITHOUT_TLS,
		`${SECURITY.inline('quorate init --peer-port')} m1=127.0.0.1 --data-dir "$PWD/data" --config-dir . ${PORT_FLAGS} > /dev/null; cd cluster`,
		`{ grep -vE '^listen-(client|peer)-urls' m1/quorate.yml; echo '${SECURITY.block('listen-client-urls:')}'; } > m1/both.yml`,
		restart('env -C m1 quorate --config-file both.yml'),
		SECURITY.block('member update'),
		restart('env -C m1 quorate --config-file quorate.yml'),
		'etcdctl get before-tls',
		'etcdctl member list',
	].join('\n');
}

test('clients: the page on security: its commands, run verbatim and in order, work as documented', async () => {
	const { stdout, transcript: diagnostics } = await withFreshPorts(async () => {
		const free = await freePorts(PORTS.length);
		return runScript(scriptOfPage().replace(/(?<=127\.0\.0\.1:|-port )\d+/g, (port) => String(free[PORTS.indexOf(Number(port))])));
	});
	assert.equal(stdout.match(/^refused$/gm)?.length, REFUSALS, diagnostics);
	assert.equal(stdout.match(/^started$/gm)?.length, STARTS, diagnostics);
	assert.match(stdout, /^Authentication Enabled\nOK\nrefused$/m, 'a user must be able to write what the role allows, and nothing else');
	assert.match(stdout, /^message\nby the new certificates$/m, 'a key written during the CA replacement must be readable afterwards');
	assert.match(stdout, /^before-tls\nkept$/m, 'a key written without TLS must be readable with TLS');
	assert.match(stdout, /, m1, https:\S+, https:\S+, false\n$/, 'the member that started without TLS must have only https URLs');
});
