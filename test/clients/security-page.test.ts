/**
 * Runs the shell blocks of docs/how-to/security.md verbatim and in order in one shell, except that `quorate` comes from this checkout and the ports
 * are replaced by free ones. A block that starts a member runs in the background, after the previous member has stopped.
 */
// Tier: extended
// Needs: curl, etcdctl, linux
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { runScript } from '../support/manual/shell-pages.ts';
import { withFreshPorts } from '../support/members/member.ts';
import { freePorts } from '../support/network/free-ports.ts';

const PAGE = readFileSync(new URL('../../docs/how-to/security.md', import.meta.url), 'utf8');
const PORTS = [2379, 2380, 2381];
/** Expected rejections: of a client without a certificate, one without permission, and one with a revoked certificate. */
const REFUSALS = 3;
const STARTS = 4;
/** Clears the environment, because the shell still has the variables for the TLS member. */
const WRITE_WITHOUT_TLS = 'env -i PATH="$PATH" etcdctl --endpoints http://127.0.0.1:2379 --command-timeout 60s put before-tls kept > /dev/null';

/**
 * $member is the PID of the member that was started last. It is ready once it logs that it is. If it exits earlier, the shell prints the end of the
 * log and exits with the same code. etcdctl's default timeout of 5 s is too short for a busy machine.
 */
const PRELUDE = `set -e -o pipefail
export PATH="$PWD:$PATH"
export ETCDCTL_COMMAND_TIMEOUT=60s
stop() { kill $(jobs -rp) 2> /dev/null || true; wait || true; }
trap stop EXIT
ready() { until grep -q 'ready to serve client requests' $1; do kill -0 $member 2> /dev/null || { tail -n 5 $1; wait $member; }; sleep 0.2; done; }
`;

async function scriptOfPage(): Promise<string> {
	const blocks = [...PAGE.matchAll(/^```(\w*)\n([\s\S]*?)\n```$/gm)].flatMap(([, language, block = '']) => (language === '' ? [block] : []));
	const steps = blocks.map((block, i) =>
		block.startsWith('quorate --name ')
			? `stop\n${block} > ${i}.log 2>&1 &\nmember=$!\nready ${i}.log\necho started${block.includes('--initial-cluster plain=') ? `\n${WRITE_WITHOUT_TLS}` : ''}`
			: block,
	);
	const free = await freePorts(PORTS.length);
	return PRELUDE + steps.join('\n').replace(/(?<=127\.0\.0\.1:)\d+/g, (port) => String(free[PORTS.indexOf(Number(port))]));
}

test('clients: the page on security: its commands, run verbatim and in order, work as documented', async () => {
	const { stdout, transcript: diagnostics } = await withFreshPorts(async () =>
		runScript(`${await scriptOfPage()}\netcdctl get before-tls\netcdctl member list\n`),
	);
	assert.equal(stdout.match(/^refused$/gm)?.length, REFUSALS, diagnostics);
	assert.equal(stdout.match(/^started$/gm)?.length, STARTS, diagnostics);
	assert.match(stdout, /^Authentication Enabled\nOK\nrefused$/m, 'a user must be able to write what the role allows, and nothing else');
	assert.match(stdout, /^message\nby the new certificates$/m, 'a key written during the CA replacement must be readable afterwards');
	assert.match(stdout, /^before-tls\nkept$/m, 'a key written without TLS must be readable with TLS');
	assert.match(stdout, /, plain, https:\S+, https:\S+, false\n$/, 'the member that started without TLS must have only https URLs');
});
