/** Seeded choices of names and values for the corpus, and the placeholders that the load generator replaces. */
import { createHash } from 'node:crypto';

/** bench/stock-client/template.go replaces each of these with text of the same length. */
export const PLACEHOLDER = {
	stage: 'xxxx',
	group: 'qqqqqqqqqq',
	suffix: 'zzzzz',
	node: 'jjjjjjjjjj-wwwww',
	podIp: '10.111.111.111',
	hostIp: '10.222.222.222',
	created: '2026-01-01T00:00:00Z',
	/** These four change with every update. */
	updated: '2026-02-02T00:00:00Z',
	counter: 777_777,
	restarts: 77,
	restartedContainer: `containerd://${'7'.repeat(64)}`,
} as const;

const WORDS = `account admin alert analytics archive asset audit auth backup balance batch billing booking broker bucket cache campaign cart
catalog channel checkout cluster collector comment config consent consumer content coupon crawler credit customer dashboard delivery device digest
discount dispatch document driver email engine export feature feed filter forecast fraud gateway geo graph identity image import index ingest
inventory invoice journal kafka label ledger license listing locale loyalty mailer market media member merchant message metrics mobile model notify
offer order partner payment payout planner policy portal postgres pricing product profile proxy queue quota ranking rating receipt redis refund
region registry render replica report review reward risk router scanner schedule schema search segment session shard shipping signup socket storage
stream subscription supplier support survey sync tax tenant ticket token tracing tracking training transfer upload vault vendor video wallet webhook
worker`.split(/\s/);
const TEAMS = WORDS.filter((_, at) => at % 7 === 0);

export class Vocabulary {
	#draws = 0;

	/** At most 64 digits. */
	hex(digits: number): string {
		return createHash('sha256')
			.update(String(this.#draws++))
			.digest('hex')
			.slice(0, digits);
	}

	/** Both bounds are included. */
	between(least: number, most: number): number {
		return least + (Number.parseInt(this.hex(8), 16) % (most - least + 1));
	}

	pick(choices: readonly string[]): string {
		return choices[this.between(0, choices.length - 1)] ?? '';
	}

	several<T>(least: number, most: number, make: (index: number) => T): T[] {
		return Array.from({ length: this.between(least, most) }, (_, index) => make(index));
	}

	maybe<T>(percent: number, fields: T): T | null {
		return this.between(1, 100) <= percent ? fields : null;
	}

	words(count: number, separator = '-'): string {
		return this.several(count, count, () => this.pick(WORDS)).join(separator);
	}

	namespace(): string {
		return `${this.pick(TEAMS)}-${PLACEHOLDER.stage}`;
	}

	uid(): string {
		return [8, 4, 4, 4, 12].map((digits) => this.hex(digits)).join('-');
	}

	version(): string {
		return `v${this.between(0, 4)}.${this.between(0, 40)}.${this.between(0, 20)}`;
	}

	image(): string {
		return `${this.pick(['ghcr.io', 'quay.io', 'docker.io', 'europe-docker.pkg.dev', 'registry.example.com'])}/${this.words(1)}/${this.words(2)}`;
	}

	/** The value of an environment variable, an annotation or a flag. */
	setting(): string {
		return this.pick([
			this.pick(['true', 'false', 'info', 'debug', 'json']),
			String(this.between(1, 60_000)),
			`${this.between(1, 900)}${this.pick(['s', 'ms', 'Mi'])}`,
			`${this.pick(['http', 'https', 'grpc', 'redis'])}://${this.words(2)}.${this.pick(TEAMS)}.svc.cluster.local:${this.between(1_024, 9_999)}`,
			`/${this.pick(['etc', 'var/lib', 'opt'])}/${this.words(2, '/')}`,
			this.words(this.between(1, 4), this.pick([',', '.', '-'])),
			this.pick([this.uid(), this.hex(32), this.version()]),
		]);
	}

	settings(least: number, most: number, prefix = ''): Record<string, string> {
		return Object.fromEntries(this.several(least, most, () => [`${prefix}${this.words(2)}`, this.setting()]));
	}
}
