/** The configuration of a member whose peer port uses the given TLS files, as `quorate config check` reads it. */
import assert from 'node:assert/strict';
import { checkConfig } from '../../../src/cli/config-check.ts';
import type { Config } from '../../../src/config/config.ts';

/** Nothing listens on this URL or dials it. */
const URL = 'https://127.0.0.1:2380';

export function peerFlags({ cert, key, ca }: Readonly<Record<'cert' | 'key' | 'ca', string>>): readonly string[] {
	const urls = [`--listen-peer-urls=${URL}`, `--initial-advertise-peer-urls=${URL}`, `--initial-cluster=default=${URL}`];
	return [...urls, `--peer-cert-file=${cert}`, `--peer-key-file=${key}`, `--peer-trusted-ca-file=${ca}`];
}

export function configOf(flags: readonly string[]): Config {
	const checked = checkConfig(['check', ...flags], {}, () => ({ ok: false, problem: 'no file' }));
	assert.ok(checked.kind === 'text' && checked.config !== undefined, 'line' in checked ? checked.line : '');
	return checked.config;
}
