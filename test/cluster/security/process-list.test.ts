/** A password on the command line does not stay visible to the other users of the machine. */
// Tier: extended
// Needs: linux
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { quorateCommand, startMember } from '../../support/members/member.ts';

const COMMANDS = [
	'trial --dir=. --source=http://ADDRESS --source-user root:hunter2',
	'etcdctl --endpoints=ADDRESS --user=root:hunter2 watch key',
	'ctl --endpoints=ADDRESS --user root --password -hunter2 watch key',
	'ctl --endpoints=ADDRESS make-mirror --dest-user=root --dest-password=hunter2 ADDRESS',
	'--discovery-endpoints=ADDRESS --discovery-token=t --discovery-user=root:hunter2 --listen-client-urls=unix://client --advertise-client-urls=unix://client --listen-peer-urls=unix://peer',
];

for (const line of COMMANDS) {
	test(`process list: the password is hidden in: ${line}`, async (t) => {
		const server = createServer((socket) => socket.on('error', () => {}).resume());
		await once(server.listen(0, '127.0.0.1'), 'listening');
		const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
		const { command, args } = quorateCommand(line.replaceAll('ADDRESS', address).split(' '), 'launcher');
		const child = spawn(command, args, { cwd: makeTempDirectory('cwd'), stdio: 'ignore' });
		t.after(() => {
			child.kill('SIGKILL');
			server.close();
		});
		await Promise.race([once(server, 'connection'), once(child, 'exit')]);
		const shown = readFileSync(`/proc/${child.pid}/cmdline`, 'utf8');
		assert.ok(shown.includes(address) && !shown.includes('hunter2'), shown);
	});
}

test('process list: /debug/vars still lists the flags separately, for quorate upgrade --check', async (t) => {
	const more = ['--discovery-user=a', '--discovery-password=hunter2', '--initial-cluster-state', 'new'];
	const member = await startMember({ wrap: (command, args) => ({ command, args: [...args, ...more] }) });
	t.after(() => member.kill());
	const { cmdline } = await (await fetch(`${member.clientUrl}/debug/vars`)).json();
	assert.deepEqual(cmdline.slice(-3), ['--discovery-password=(hidden)', '--initial-cluster-state', 'new']);
});
