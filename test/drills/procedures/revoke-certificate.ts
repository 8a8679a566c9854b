/** Revokes a user's certificate, which no member may accept from then on. */
import { commandsOf, page } from '../site/manual.ts';
import { copyToJoined, installCertificates } from '../tasks/certificates.ts';

export const procedure = {
	needs: { isSecure: true },
	commands: 1,
	restarts: 0,
	async run(drill) {
		const { site, operator, clients } = drill;
		await operator.run('quorate pki issue client former');
		await operator.run('etcdctl user add former --no-password', { alreadyDone: /already exists/ });
		await operator.run('etcdctl user grant-role former app');
		await operator.until('the user to get in', () => clients.getsIn(site.members[0].clientUrl, 'former'));
		await operator.perform(commandsOf(page('security.md', 'Manage certificates').block('pki revoke'))[1].replace('app', 'former'), {
			alreadyDone: /already revoked/,
		});
		for (const server of site.members) {
			await (server.joinCommand === null ? installCertificates(drill, server) : copyToJoined(drill, server, page('join-tokens.md').block('crl.pem')));
		}
		clients.barred.push('former');
		await Promise.all(site.members.map(({ clientUrl }) => clients.checkBarred(clientUrl)));
	},
};
