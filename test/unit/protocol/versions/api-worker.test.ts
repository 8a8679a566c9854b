import assert from 'node:assert/strict';
import { test } from 'node:test';
import { VersionTracker } from '../../../../src/actors/api/versions.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { PROTOCOL_VERSION } from '../../../../src/base/version.ts';
import { COMMAND_KIND, type CommandKind } from '../../../../src/protocol/command.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { encodeTenant } from '../../../../src/state/tenants/tenant.ts';
import { executeTenant } from '../../../../src/state/tenants/tenant-tree.ts';
import { VersionStore } from './fixture.ts';

const HANGS = -1;

/** The API worker of m1. `running` has each peer's protocol version. An absent peer is down, and one with HANGS never responds. */
function open(store: VersionStore, running: Record<string, number>) {
	const seen = { requests: 0, reads: 0, proposed: [] as CommandKind[] };
	const worker: VersionTracker = new VersionTracker(
		{ selfSlot: 1, checkTicks: 1 },
		{
			read: (work) => {
				seen.reads += 1;
				return store.engine.read(work);
			},
			isStopping: () => false,
			awaitLinearizable: (done) => done(0),
			propose: (kind, body, done) => {
				seen.proposed.push(kind);
				if (kind === COMMAND_KIND.publish) {
					store.apply(body);
					worker.membersChanged();
				}
				done(0);
			},
			fetchVersion: ({ name }, done) => {
				seen.requests += 1;
				const version = running[name];
				if (version !== HANGS) {
					done(version === undefined ? null : { version, stored: null });
				}
			},
			logger: SILENT,
		},
	);
	const admit = (): number | null => {
		let result: number | null = null;
		worker.admit(COMMAND_KIND.tenant, (code) => {
			result = code;
		});
		return result;
	};
	const tick = (count: number): void => {
		for (let i = 0; i < count; i++) {
			worker.tick();
		}
	};
	return { worker, seen, admit, tick };
}

test('API worker: versions: members without a reported version are queried before a command is rejected', () => {
	assert.equal(open(new VersionStore(3, undefined, undefined), { m2: 2, m3: 2 }).admit(), CODES.ok.code);
	assert.equal(open(new VersionStore(3, undefined, undefined), { m2: 2, m3: 1 }).admit(), CODES.cluster_too_old.code);
});

test('API worker: versions: a member that is down counts with its last known version', () => {
	assert.equal(open(new VersionStore(3, 3, 3), { m2: 3 }).admit(), CODES.ok.code);
	assert.equal(open(new VersionStore(3, 3, undefined), { m2: 3 }).admit(), CODES.cluster_too_old.code);
});

test('API worker: versions: the table is trusted after one survey, and is verified again after a snapshot', () => {
	const running = { m2: 3, m3: 3 };
	const store = new VersionStore(3, 3, 3);
	const { worker, seen, admit } = open(store, running);
	assert.deepEqual([admit(), admit(), seen.requests], [0, 0, 2]);
	running.m3 = 1;
	store.nextIndex();
	store.save();
	worker.storeReplaced();
	assert.equal(admit(), CODES.cluster_too_old.code);
});

test('API worker: versions: a request does not wait for a survey that a periodic check started', () => {
	const running = { m2: 3, m3: HANGS };
	const { admit, tick } = open(new VersionStore(3, 3, undefined), running);
	tick(1);
	running.m3 = 1;
	assert.equal(admit(), CODES.cluster_too_old.code);
});

test('API worker: versions: an idle member stops reading its store, and proposes nothing', () => {
	const { seen, tick } = open(new VersionStore(PROTOCOL_VERSION, 3, 3), { m2: 3, m3: 3 });
	tick(5);
	const { reads } = seen;
	tick(100);
	assert.deepEqual([seen.reads, seen.proposed], [reads, []]);
});

test('API worker: versions: an unresponsive member of unknown version is queried until it responds', () => {
	const running: Record<string, number> = { m2: 3 };
	const store = new VersionStore(3, 3, undefined);
	const { tick } = open(store, running);
	tick(100);
	running['m3'] = 2;
	tick(20);
	assert.equal(store.cluster, 2);
});

test('API worker: versions: tenants are proposed again, once, after a member on the first release is upgraded', () => {
	const store = new VersionStore(3, 3, undefined);
	const limits = { bytes: null, keys: 3, leases: null, watches: null, requests: null };
	for (const name of ['a', 'b']) {
		store.engine.write((view) => executeTenant(view, encodeTenant({ name, prefix: Uint8Array.of(47), user: '', role: '', limits }), null));
	}
	const { worker, seen, tick } = open(store, { m2: 3, m3: 1 });
	const sent = (): number => seen.proposed.filter((kind) => kind === COMMAND_KIND.tenant).length;
	tick(5);
	assert.equal(sent(), 0);
	store.start(3, 3);
	worker.membersChanged();
	tick(5);
	assert.equal(sent(), 2);
});
