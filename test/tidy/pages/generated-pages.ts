/** Maps the path of each generated page to its generator. */
import { makeTempDirectory } from '../../support/cleanup.ts';
import { startMember } from '../../support/members/member.ts';
import { freePort } from '../../support/network/free-ports.ts';
import { configurationPage } from './configuration-page.ts';
import { errorsPage } from './errors-page.ts';
import { methodsPage } from './methods-page.ts';
import { metricsPage } from './metrics-page.ts';

export const PAGES: Readonly<Record<string, () => string | Promise<string>>> = {
	'docs/reference/configuration.md': configurationPage,
	'docs/reference/errors.md': errorsPage,
	'docs/reference/methods.md': methodsPage,
	'docs/reference/metrics.md': async () => metricsPage(await metricsOfMember()),
};

/** Scrapes a member that has a certificate, prefix metrics and a backup target, because some metrics exist only with those. */
async function metricsOfMember(): Promise<string> {
	const peerUrl = `https://127.0.0.1:${await freePort()}`;
	const member = await startMember({
		name: 'm1',
		flags: {
			'peer-auto-tls': 'true',
			'renew-certificates': 'true',
			'listen-peer-urls': peerUrl,
			'initial-advertise-peer-urls': peerUrl,
			'initial-cluster': `m1=${peerUrl}`,
			'metrics-prefixes': '10',
			'backup-target': makeTempDirectory('metrics-backups'),
		},
	});
	try {
		const response = await fetch(`${member.clientUrl}/metrics`);
		return await response.text();
	} finally {
		await member.stop();
	}
}
