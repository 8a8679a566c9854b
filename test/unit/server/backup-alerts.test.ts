/** The dashboard's backup alerts, derived from the status that the leader reports. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BackupState } from '../../../src/protocol/interfaces/dashboard-state.ts';
import { backupAlerts } from '../../../src/server/dashboard/backup-alerts.ts';

const HOUR = 3_600_000;
const NOW = 100 * HOUR;
const GOOD: BackupState = {
	place: '/backups',
	intervalMs: HOUR,
	newest: { name: 'n', at: NOW - HOUR, bytes: 1, revision: 1 },
	ageFrom: NOW - HOUR,
	ageMs: HOUR,
	isOverdue: false,
	restoredAt: 0,
	making: '',
	problem: null,
};
const FULL = { at: NOW, member: 'b', kind: 'full', reason: '/backups is full' };

test('dashboard: alerts: backups on schedule raise no alert', () => {
	assert.deepEqual(backupAlerts([GOOD]), []);
	assert.deepEqual(backupAlerts([]), []);
});

test('dashboard: alerts: a full backup target is reported with the reason and the member', () => {
	const [alert] = backupAlerts([{ ...GOOD, problem: FULL }]);
	assert.deepEqual([alert?.name, alert?.severity, alert?.member], ['quorateBackupFailed', 'warning', 'b']);
	assert.match(alert?.cause ?? '', /The last successful backup is 60 minutes old\. \/backups is full\./);
});

test('dashboard: alerts: two intervals without a successful backup are critical, even if there never was one', () => {
	const overdue = { ...GOOD, ageMs: 5 * HOUR, isOverdue: true };
	const [alert] = backupAlerts([{ ...overdue, problem: FULL }]);
	assert.deepEqual([alert?.name, alert?.severity], ['quorateBackupOverdue', 'critical']);
	assert.match(alert?.cause ?? '', /5 hours old/);
	assert.match(backupAlerts([{ ...overdue, newest: null }])[0]?.cause ?? '', /No backup was found in \/backups/);
});
