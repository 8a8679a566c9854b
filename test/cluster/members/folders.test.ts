/** Members run from the folders of `quorate init` and `member add --like`. Member N has the address 127.0.0.N. The tests build on each other. */
// Needs: linux
import assert from 'node:assert/strict';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { callTls } from '../../support/clients/tls-caller.ts';
import { eventually } from '../../support/eventually.ts';
import { PLACEMENT, quorateCommand, withFreshPorts } from '../../support/members/member.ts';
import { MemberCommand } from '../../support/members/member-commands.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { outputOf } from '../../support/processes/run.ts';
import { ServerProcess } from '../../support/processes/server-process.ts';

let directory: string;
let peerPort: number;
let env: Readonly<Record<string, string>>;
const members: ServerProcess[] = [];

function quorate(line: string): Promise<string> {
	const { command, args } = quorateCommand(line.split(' '), 'launcher');
	return outputOf(command, args, { env });
}

async function start(name: string): Promise<ServerProcess> {
	const { command, args } = quorateCommand(['--config-file', 'quorate.yml']);
	const isReady = (line: string): boolean => line.includes('ready to serve client requests');
	const member = new ServerProcess({ name, command: 'env', args: ['-C', join(directory, name), command, ...args], env: {}, isReady });
	members.push(member);
	await member.start();
	return member;
}

const newcomer = (number: number): readonly string[] => [`m${number}`, `--peer-urls=https://127.0.0.${number}:${peerPort}`, `--like=${directory}/m1`];
const untilWritten = (command: MemberCommand) => eventually(() => command.output.includes('quorate --config-file'), { what: 'the folder' });

before(() =>
	withFreshPorts(async () => {
		const [client, peer = 0, metrics] = await freePorts(3);
		[directory, peerPort] = [join(makeTempDirectory('folders'), 'cluster'), peer];
		const tls = { ETCDCTL_CACERT: `${directory}/pki/ca.crt`, ETCDCTL_CERT: `${directory}/pki/root.crt`, ETCDCTL_KEY: `${directory}/pki/root.key` };
		env = { ...tls, ETCDCTL_ENDPOINTS: `https://127.0.0.1:${client}`, ETCDCTL_COMMAND_TIMEOUT: '60s', ETCDCTL_DIAL_TIMEOUT: '60s' };
		await quorate(`init m1=127.0.0.1 --dir ${directory} --config-dir . --client-port ${client} --peer-port ${peer} --metrics-port ${metrics}`);
		appendFileSync(join(directory, 'm1/quorate.yml'), `placement: ${PLACEMENT}\n`);
		await start('m1');
	}),
);
after(() => Promise.all(members.filter(({ isRunning }) => isRunning).map((member) => member.kill())));

test("cluster: folders: the peer port accepts a member's certificate, and rejects a client's", async () => {
	const read = (file: string): Buffer => readFileSync(join(directory, 'pki', file));
	const callAs = async (name: string) =>
		(await callTls(peerPort, { ca: read('ca.crt'), cert: read(`${name}.crt`), key: read(`${name}.key`) })).response;
	assert.match(await callAs('m1'), /^HTTP\/1.1 200/);
	assert.equal(await callAs('root'), '');
});

test('cluster: folders: an interrupted command removes its learner and its folder', async () => {
	const command = new MemberCommand(['add', ...newcomer(2)], env);
	await eventually(() => command.output.includes('Leave this command running'), { what: 'the command to wait' });
	command.interrupt();
	assert.equal(await command.ended, 1, command.output);
	assert.equal(existsSync(join(directory, 'm2')), false);
	assert.match(await quorate('member list'), /^.*, m1,.*$/);
});

test('cluster: folders: a name that the peers reject is refused before the cluster changes, for a folder and for a token', async () => {
	await members[0]?.stop();
	appendFileSync(join(directory, 'm1/quorate.yml'), 'peer-cert-allowed-cn: m1,m2\n');
	await start('m1');
	for (const args of [newcomer(3), [...newcomer(3).slice(0, 2), `--pki=${directory}/pki`]]) {
		const command = new MemberCommand(['replace', 'm1', ...args, '--wait=1s'], env);
		assert.notEqual(await command.ended, 0);
		assert.match(command.output, /^Error: m3: m1 has --peer-cert-allowed-cn=m1,m2, and would reject this member/);
	}
	assert.equal(existsSync(join(directory, 'm3')), false);
});

test('cluster: folders: an added member starts from its folder, and becomes a voter', async () => {
	await quorate('ctl put key value');
	const command = new MemberCommand(['add', ...newcomer(2)], env);
	await untilWritten(command);
	await start('m2');
	assert.equal(await command.ended, 0, command.output);
	assert.match(command.output, /^Member \w+ was added as a learner[\s\S]*m2 \(\w+\) is now a voter\n$/);
	env = { ...env, ETCDCTL_ENDPOINTS: env['ETCDCTL_ENDPOINTS']?.replace('127.0.0.1', '127.0.0.2') ?? '' };
	assert.equal(await quorate('ctl get key --print-value-only'), 'value');
});
