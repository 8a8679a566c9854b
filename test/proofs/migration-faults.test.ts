/**
 * Injects each fault in each phase of a migration from a real etcd, with a writer on each side. A pair of clusters is reused until its cutover has
 * been committed.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { after, describe, test } from 'node:test';
import { trackChild } from '../support/cleanup.ts';
import { delay, eventually } from '../support/eventually.ts';
import { ETCD_VERSIONS } from '../support/from-etcd/etcd-from-go.ts';
import { type MigrationPair, startPair } from '../support/from-etcd/migration-pair.ts';
import type { Member } from '../support/members/member.ts';
import { cleanEnvironment } from '../support/processes/run.ts';

/** `detour` is the part of `checking` in which requests avoid the member that is hashed. It needs a source of more than 16 MiB. */
const PHASES = ['loading', 'following', 'checking', 'fencing', 'sealing', 'detour'];
const DETOUR_MEGABYTES = 18;
const SWITCHED = ['switched', 'done'];
/** Widens the short phases, each of which makes at least one call to etcd. */
const RELAY_DELAY_MS = 80;
const ATTEMPTS_MAX = 3;

/** Each fault begins synchronously, and resolves once it has had its effect and has been healed. */
const FAULTS = {
	'kill -9 of the command': ({ command }) => command.kill(),
	"kill -9 of etcd's leader": ({ pair, etcdLeader }) => killLeader(pair, pair.etcd, etcdLeader),
	"kill -9 of quorate's leader": ({ pair, leader }) => killLeader(pair, pair.quorate, leader),
	'a partition between the clusters': ({ pair }) => partition(pair),
};

/** Reads the logs, because no user can log in before the first load. */
function quorateLeader(pair: MigrationPair): Promise<Member> {
	const roleOf = ({ lines }: Member) => lines.findLast((line) => /"msg":"became \w+"|^--- /.test(line)) ?? '';
	return eventually(() => pair.quorate.find((member) => roleOf(member).includes('became leader')) ?? null, { what: 'a leader' });
}

async function killLeader(pair: MigrationPair, members: readonly Member[], leader: Member): Promise<void> {
	await leader.kill();
	await (members === pair.etcd ? pair.leaderOf(members) : quorateLeader(pair));
	await leader.start();
}

async function partition(pair: MigrationPair): Promise<void> {
	const countSigns = () => pair.quorate.flatMap(({ lines }) => lines).filter((line) => /migration: interrupted|"phase":"switched"/.test(line)).length;
	const signs = countSigns();
	for (const relay of pair.relays) {
		relay.cut();
	}
	await eventually(() => countSigns() > signs, { what: 'the partition to be noticed' });
	for (const relay of pair.relays) {
		relay.heal();
	}
}

interface Write {
	readonly side: 'etcd' | 'quorate';
	readonly key: string;
	readonly revision: number;
	readonly sentAt: number;
	readonly acknowledgedAt: number;
}

/** A pair with a writer on each side. Every write has its own key. */
class Site {
	readonly pair: MigrationPair;
	readonly writes: Write[] = [];
	isStarted = false;
	#isEnded = false;

	constructor(pair: MigrationPair) {
		this.pair = pair;
		for (const relay of pair.relays) {
			relay.delayMilliseconds = RELAY_DELAY_MS;
		}
		void this.#write('etcd');
		void this.#write('quorate');
	}

	/** Waits for the acknowledgment of a write that is sent from now on. */
	async awaitWrite(side: Write['side']): Promise<void> {
		const now = performance.now();
		await eventually(() => this.writes.some((write) => write.side === side && write.sentAt > now), { what: `a write to ${side}` });
	}

	end(): Promise<void> {
		this.#isEnded = true;
		return this.pair.end();
	}

	async #write(side: Write['side']): Promise<void> {
		const callers = this.pair[side].map((member) => this.pair.caller(member));
		for (let i = 0; !this.#isEnded; i++) {
			const [key, sentAt] = [`/app/${side}/${i}`, performance.now()];
			const response = await callers[i % callers.length].call('KV/Put', { key, value: key }, 3_000).catch(() => null);
			if (response !== null) {
				this.writes.push({ side, key, revision: Number(response.header.revision), sentAt, acknowledgedAt: performance.now() });
			}
			await delay(response === null ? 50 : 20);
		}
	}
}

function phaseChanges(member: Member): { phase: string; at: number }[] {
	const changes = [];
	let current = 'none';
	for (const line of member.lines.filter((each) => /migration: (phase|detour) changed/.test(each))) {
		const { phase = current, detour = '', ts } = JSON.parse(line);
		current = phase;
		changes.push({ phase: phase === 'checking' && detour !== '' ? 'detour' : phase, at: Date.parse(ts) });
	}
	return changes;
}

async function openSite(version: string, phase: string): Promise<Site> {
	const pair = await startPair({ version, hasRelays: true, flags: phase === 'detour' ? { 'log-level': 'debug' } : {} });
	const etcd = pair.caller(pair.etcd[0]);
	// One key with many versions keeps the response with all keys small.
	for (let i = 0; phase === 'detour' && i < DETOUR_MEGABYTES; i++) {
		await etcd.put('/ballast', 'x'.repeat(2 ** 20));
	}
	return new Site(pair);
}

function launch(pair: MigrationPair, args: readonly string[]) {
	const line = pair.command(args);
	const child = spawn(line.command, line.args, { env: cleanEnvironment(), stdio: ['ignore', 'ignore', 'pipe'] });
	const errors: string[] = [];
	child.stderr.setEncoding('utf8').on('data', (text) => errors.push(text));
	trackChild(child);
	const ended = new Promise((resolve) => child.once('close', resolve));
	return { ended, errors, hasEnded: () => child.exitCode !== null, kill: () => child.kill('SIGKILL') && ended };
}

function awaitReady(pair: MigrationPair) {
	return pair.awaitStatus('no blockers', ({ phase, blockers }) => phase === 'following' && blockers.length === 0);
}

/** Returns the phase that the leader was in when the fault began, according to its log. */
async function inject(site: Site, phase: string, fault): Promise<string> {
	const { pair } = site;
	if (phase === 'loading' && site.isStarted) {
		await pair.must('abort');
	} else if (phase !== 'loading' && !site.isStarted) {
		await pair.start();
		await awaitReady(pair);
	}
	site.isStarted = true;
	const [leader, etcdLeader] = await Promise.all([quorateLeader(pair), pair.leaderOf(pair.etcd)]);
	// A client of etcd makes the check refuse the cutover, so the pair can be used again.
	const bystander = pair.etcd.find((member) => member !== etcdLeader);
	const watch = ['checking', 'detour'].includes(phase) ? await pair.caller(bystander).watch({ key: '/unused' }, () => {}) : null;
	const seen = phaseChanges(leader).length;
	const command = launch(pair, { loading: ['start', ...pair.sourceFlags], following: ['status'] }[phase] ?? ['cutover']);
	const hasBegun = () => phase === 'following' || phaseChanges(leader).some((change, i) => i >= seen && change.phase === phase);
	await eventually(() => hasBegun() || command.hasEnded(), { what: `the phase ${phase}`, everyMs: 2 });
	assert.ok(hasBegun(), `the command ended before the phase ${phase}: ${command.errors.join('')}`);
	const began = Date.now();
	await fault({ pair, leader, etcdLeader, command });
	await command.ended;
	if (watch !== null) {
		await pair.awaitStatus('the end of the check', (status) => status.phase !== 'checking');
		watch.close();
	}
	return phaseChanges(leader).findLast(({ at }) => at <= began)?.phase ?? 'none';
}

/** Returns true if quorate has become the store. Otherwise etcd is writable, directly and through quorate, and nothing blocks another cutover. */
async function settle(site: Site, phase: string): Promise<boolean> {
	const { pair } = site;
	if (phase === 'loading') {
		await pair.start();
	}
	const isSettled = (status) => SWITCHED.includes(status.phase) || (status.phase === 'following' && status.blockers.length === 0);
	const isSwitched = SWITCHED.includes((await pair.awaitStatus('the cutover or its rollback', isSettled)).phase);
	if (isSwitched) {
		assert.match(await pair.must('cutover'), /now the store/);
		for (const member of pair.etcd) {
			await eventually(() => pair.caller(member).all(), { what: `${member.name} to serve reads` });
			await assert.rejects(pair.caller(member).put('/app/late', ''), /corrupt cluster/);
		}
	} else {
		await site.awaitWrite('etcd');
	}
	await site.awaitWrite('quorate');
	return isSwitched;
}

async function assertOneStore({ pair, writes: all }: Site, isSwitched: boolean): Promise<void> {
	const writes = [...all];
	const revisionsIn = async ([member]: readonly Member[]) => {
		const { kvs } = await eventually(() => pair.caller(member).all(), { what: `the keys of ${member.name}` });
		return new Map(kvs.map(({ key, mod_revision }) => [key, Number(mod_revision)]));
	};
	const [inEtcd, inQuorate] = [await revisionsIn(pair.etcd), await revisionsIn(pair.quorate)];
	assert.equal(new Set(writes.map(({ revision }) => revision)).size, writes.length, 'two acknowledged writes share a revision');
	const missingFrom = (store) => writes.filter(({ key, revision }) => store.get(key) !== revision);
	assert.deepEqual(missingFrom(inQuorate), [], 'quorate lacks acknowledged writes');
	const executedByQuorate = missingFrom(inEtcd);
	assert.equal(executedByQuorate.length > 0, isSwitched, 'quorate must execute writes after the cutover, and only then');
	const [first] = executedByQuorate;
	if (first !== undefined) {
		const late = writes.filter(({ side, sentAt, revision }) => side === 'etcd' && (sentAt > first.acknowledgedAt || revision >= first.revision));
		assert.deepEqual(late, [], 'etcd acknowledged writes after quorate had executed one');
	}
}

for (const version of ETCD_VERSIONS) {
	describe(`faults during a migration from etcd ${version}`, () => {
		let site: Site | null = null;
		const discard = async (): Promise<void> => {
			await site?.end();
			site = null;
		};
		const attempt = async (phase: string, fault): Promise<{ hit: string; isSwitched: boolean }> => {
			site ??= await openSite(version, phase);
			try {
				const hit = await inject(site, phase, fault);
				const isSwitched = await settle(site, phase);
				await assertOneStore(site, isSwitched);
				assert.ok(isSwitched || phase !== 'sealing', 'a committed cutover was rolled back');
				await (isSwitched ? discard() : null);
				return { hit, isSwitched };
			} catch (error) {
				console.error(error);
				console.error(site.pair.quorate.map((member) => `--- ${member.name}\n${member.tail(15)}`).join('\n'));
				await discard();
				throw error;
			}
		};
		after(discard);
		for (const phase of PHASES) {
			for (const [name, fault] of Object.entries(FAULTS)) {
				test(`migration: ${name} in the phase ${phase} leaves one writable store with every acknowledged write`, async (context) => {
					for (let count = 0; count < ATTEMPTS_MAX; count++) {
						const { hit, isSwitched } = await attempt(phase, fault);
						context.diagnostic(`hit in the phase ${hit}; ${isSwitched ? 'quorate' : 'etcd'} is the store`);
						if (hit === phase) {
							return;
						}
					}
					assert.fail(`the fault missed the phase ${ATTEMPTS_MAX} times`);
				});
			}
		}
	});
}
