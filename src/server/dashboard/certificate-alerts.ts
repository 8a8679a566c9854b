/** Alerts about a member's TLS files, from its latest metrics. */
import { MILLISECONDS_PER_DAY, MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { type Samples, samplesOf } from '../../base/text/metric-lines.ts';
import type { Alert, MemberRow } from '../../protocol/interfaces/dashboard-state.ts';
import { titleOf } from '../../status/member-title.ts';

const EXPIRY_DAYS = 30;
/** The first attempts can happen before the other members are running. */
const RENEWALS_FAILED_MIN = 3;

/** `now` is in Unix milliseconds. */
export function certificateAlerts(member: MemberRow, samples: Samples, now: number): readonly Alert[] {
	return [...unusableFiles(member, samples), ...renewalFailures(member, samples), ...expiries(member, samples, now)];
}

/** Returns a phrase such as "expires in 3 days", or null if the certificate is valid for long enough. The times are in Unix milliseconds. */
export function describeExpiry({ notAfter, now }: { readonly notAfter: number; readonly now: number }): string | null {
	const days = Math.floor((notAfter - now) / MILLISECONDS_PER_DAY);
	if (days >= EXPIRY_DAYS) {
		return null;
	}
	return notAfter <= now ? 'has expired' : days < 2 ? 'expires in less than 2 days' : `expires in ${days} days`;
}

function unusableFiles(member: MemberRow, samples: Samples): readonly Alert[] {
	const options = samplesOf(samples, 'quorate_certificate_file_unusable').map(([, { labels }]) => labels['option']);
	if (options.length === 0) {
		return [];
	}
	return [
		{
			name: 'tlsFilesUnusable',
			severity: 'critical',
			member: member.id,
			what: `${titleOf(member)} cannot use its changed ${options.join(' and ')}`,
			cause: 'The member still uses the previous content, and would fail to restart.',
			remedy: 'repair the file that its log names; no restart is needed',
		},
	];
}

function renewalFailures(member: MemberRow, samples: Samples): readonly Alert[] {
	const failures = Math.max(0, ...samplesOf(samples, 'quorate_certificate_renewal_failures').map(([, { value }]) => value));
	if (failures < RENEWALS_FAILED_MIN) {
		return [];
	}
	return [
		{
			name: 'certificateRenewalFails',
			severity: 'warning',
			member: member.id,
			what: `${titleOf(member)} cannot renew its certificate`,
			cause: `${failures} attempts have failed. Once the certificate expires, clients and peers will reject this member.`,
			remedy: 'check its log for certificate renewal errors',
		},
	];
}

/** Only a warning, because a critical alert fails `top` and `upgrade --check`. `doctor` rates the certificate itself, from the member's facts. */
function expiries(member: MemberRow, samples: Samples, now: number): readonly Alert[] {
	return samplesOf(samples, 'quorate_certificate_expiry_timestamp_seconds').flatMap(([, { labels, value }]): readonly Alert[] => {
		const notAfter = value * MILLISECONDS_PER_SECOND;
		const expiry = describeExpiry({ notAfter, now });
		if (expiry === null) {
			return [];
		}
		const audience = labels['endpoint'] === 'client' ? 'clients' : 'peers';
		return [
			{
				name: 'certificateExpires',
				severity: 'warning',
				member: member.id,
				what: `The certificate of ${titleOf(member)} for ${audience} ${expiry}`,
				cause: `It is valid until ${new Date(notAfter).toISOString()}. After that, ${audience} reject the connection.`,
				remedy: `replace the file, for example with quorate pki renew ${titleOf(member)}; restart the member only if it generates its own certificate`,
			},
		];
	});
}
