/** Creates the users and enables auth while the clients are already running. It then changes roles and passwords until the safety phase ends. */
import { CODES } from '../../src/base/error-codes.ts';
import { etcdserverpb as pb } from '../../src/protocol/etcdpb/generated/messages.js';
import type { Dice } from './dice.ts';
import { bytesOf } from './history.ts';
import { PASSWORD } from './logins.ts';
import { MILLISECOND } from './timeline.ts';
import type { World } from './world.ts';

type Change = readonly [method: string, request: Uint8Array];

const USERS = ['root', 'app'];
const ALL_KEYS = { permType: 2, key: bytesOf('a'), range_end: bytesOf('z') } as const;
const ENABLE: Change = ['AuthEnable', new Uint8Array(0)];
const SETUP: readonly Change[] = [
	['RoleAdd', pb.AuthRoleAddRequest.encode({ name: 'app' }).finish()],
	['RoleGrantPermission', pb.AuthRoleGrantPermissionRequest.encode({ name: 'app', perm: ALL_KEYS }).finish()],
	...USERS.map((name): Change => ['UserAdd', pb.AuthUserAddRequest.encode({ name, password: PASSWORD }).finish()]),
	...USERS.map(grantRole),
	ENABLE,
];
/** Each sequence ends in the state that SETUP leaves. Setting a password, even the same one, revokes the user's tokens. */
const SEQUENCES: readonly (readonly Change[])[] = [
	[['UserRevokeRole', pb.AuthUserRevokeRoleRequest.encode({ name: 'app', role: 'app' }).finish()], grantRole('app')],
	[['AuthDisable', new Uint8Array(0)], ENABLE],
	...USERS.map((name): Change[] => [['UserChangePassword', pb.AuthUserChangePasswordRequest.encode({ name, password: PASSWORD }).finish()]]),
];
/** The errors with which a member reports that an earlier attempt has succeeded. */
const ALREADY_DONE: readonly string[] = [CODES.role_exists.text, CODES.user_exists.text, CODES.role_not_granted.text];
const RETRY_INTERVAL = 300 * MILLISECOND;

export class AuthAdministrator {
	readonly #world: World;
	readonly #dice: Dice;

	constructor(world: World, dice: Dice) {
		this.#world = world;
		this.#dice = dice;
	}

	begin(): void {
		if (this.#world.plan.auth.isEnabled) {
			this.#run(SETUP, 0);
		}
	}

	/** Makes the changes in order, with a mean of `pause` before each. */
	#run([change, ...rest]: readonly Change[], pause: number): void {
		const { timeline, plan } = this.#world;
		if (change !== undefined) {
			timeline.after(this.#dice.between(pause / 2, 1.5 * pause), () => this.#make(change, () => this.#run(rest, pause)));
		} else if (plan.auth.mean > 0) {
			this.#run(this.#dice.pick(SEQUENCES), plan.auth.mean);
		}
	}

	#make([method, request]: Change, then: () => void): void {
		const world = this.#world;
		let isDone = false;
		const attempt = (): void => {
			if (isDone || !world.isSafetyPhase) {
				return;
			}
			world.timeline.after(RETRY_INTERVAL, attempt);
			world.processOf(this.#dice.pick(world.reachable))?.request(0, `/etcdserverpb.Auth/${method}`, request, (status, errorText) => {
				if (!isDone && (status === 0 || ALREADY_DONE.includes(errorText))) {
					isDone = true;
					world.counts.auth.authChanges++;
					then();
				}
			});
		};
		attempt();
	}
}

/** Each user has a role of the same name. */
function grantRole(user: string): Change {
	return ['UserGrantRole', pb.AuthUserGrantRoleRequest.encode({ user, role: user }).finish()];
}
