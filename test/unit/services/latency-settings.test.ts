import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadConfig } from '../../../src/config/load.ts';
import { latencySettings } from '../../../src/services/member-facts/settings.ts';

function settingsOf(...args: readonly string[]): Readonly<Record<string, string>> {
	const loaded = loadConfig(args, {}, () => ({ ok: false, problem: 'no file' }));
	assert.ok(loaded.kind === 'serve', JSON.stringify(loaded));
	return latencySettings(loaded.config);
}

test('latency settings: a changed option changes the setting of its name, and no other', () => {
	const defaults = settingsOf();
	const options = { 'watch-workers': '2', placement: 'own', 'unsafe-no-fsync': 'true', 'auto-compaction-retention': '2h', 'turn-messages': '7' };
	for (const [name, value] of Object.entries(options)) {
		const changed = Object.entries(settingsOf(`--${name}=${value}`)).filter(([each, text]) => text !== defaults[each]);
		assert.deepEqual(changed, [[name, value]]);
	}
});

test('latency settings: they contain no password, path or address', () => {
	const settings = settingsOf(
		'--discovery-token=private',
		'--discovery-endpoints=http://127.0.0.1:1',
		'--discovery-user=private',
		'--discovery-password=private',
		'--data-dir=/private/data',
		'--wal-dir=/private/wal',
		'--audit-log=/private/audit',
		'--backup-target=/private/backups',
		'--auth-token=jwt,sign-method=HS256,priv-key=/private/key',
		'--distributed-tracing-address=private:4317',
	);
	assert.doesNotMatch(JSON.stringify(settings), /private/);
});
