/**
 * A *stranger* has a member's name and peer URL, but another history and another machine. As after a DNS switch, the URLs lead to the members, so
 * strangers dial the members and are never dialed themselves.
 */

import { LAST_RELEASE } from '../../support/members/releases.ts';
import type { Drill } from '../drill.ts';
import { page } from '../site/manual.ts';
import type { Server } from '../site/server.ts';
import { newTwin } from './directories.ts';

/** Returns one stranger for each member. `fill` gives it its data. */
export async function newStrangers(drill: Drill, fill: (stranger: Server, member: Server) => Promise<unknown>): Promise<readonly Server[]> {
	const { site, operator, dice } = drill;
	const release = dice.pick(['current', LAST_RELEASE]);
	const strangers: Server[] = [];
	for (const member of site.members) {
		const stranger = Object.assign(await newTwin(drill, member), { release, foreignPeerUrl: member.peerUrl });
		await fill(stranger, member);
		await operator.changeFiles(stranger, `${stranger.adapt(page('recovery.md').inline('chown -R'))} /mnt/wal`);
		site.expectToLeave(stranger);
		strangers.push(stranger);
	}
	return strangers;
}

/** The stranger of a single member dials no peer. */
export function canMeetStrangers({ site }: Drill): boolean {
	return site.members.length > 1;
}

/** The members must log the strangers, and accept writes before the operator switches the strangers off. The victim restarts meanwhile. */
export async function bootStrangers({ site, operator, dice, faults, clients }: Drill, strangers: readonly Server[], victim: Server): Promise<void> {
	if (dice.oneIn(2)) {
		await victim.service.kill({ staysDown: true });
	}
	for (const { service } of strangers) {
		service.start();
	}
	const isLogged = ({ machine }: Server): boolean =>
		site.members.some(({ service }) => service.wholeLog.includes(`"remote":"${machine.network.address}"`));
	await operator.until('the members to log a stranger', () => strangers.some(isLogged));
	await victim.service.kill();
	victim.service.start();
	for (const { machine, client } of site.members) {
		await operator.until(`${machine.host} to accept a write beside the strangers`, () => clients.ledger.write(client));
	}
	faults.keep(dice.pick([1, 5]), () => operator.stop(strangers));
}
