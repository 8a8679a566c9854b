/**
 * Handles membership changes for v3 and v2 clients, on any member. Runs the safety checks, then proposes the change, which a follower forwards to the
 * leader like any other proposal. A leader that is being removed transfers its leadership first.
 */

import { idToHex } from '../../base/bytes.ts';
import { CODES } from '../../base/error-codes.ts';
import { COMMAND_KIND, type CommandKind } from '../../protocol/command.ts';
import { forCall, type ProposalDone } from '../../protocol/interfaces/proposal-done.ts';
import { AuthTableCache } from '../../state/auth/auth-table.ts';
import { checkRoot } from '../../state/auth/check-user.ts';
import { ANONYMOUS, type Identity } from '../../state/auth/identity.ts';
import { encodeAddMember, encodeMemberId, encodeReplaceMember, encodeUpdateMember } from '../../state/members/commands.ts';
import { addedMemberId, type Sha1 } from '../../state/members/member-id.ts';
import { type ClusterView, isReady, mayAddVoter, mayPromote, mayRemove, mayReplace } from '../../state/members/reconfiguration.ts';
import { list } from '../../state/members/table.ts';
import { LeaderAccess, type LeaderAccessPorts } from './leader-access.ts';
import { parsePeerUrls } from './peer-urls.ts';

export interface MemberChangeOptions {
	/** Rejects changes that could cost the cluster its quorum. */
	readonly strictReconfigCheck: boolean;
	readonly maxLearners: number;
	readonly initialClusterToken: string;
}

export interface MemberChangePorts extends LeaderAccessPorts {
	readonly sha1: Sha1;
	readonly unixSeconds: () => number;
}

/** The incoming member: validated peer URLs for a new one, or the ID of a learner to promote. */
export type IncomingMember = { readonly peerUrls: readonly string[] } | { readonly promotes: string };

interface Proposal {
	readonly kind: CommandKind;
	readonly body: Uint8Array;
	/** The ID of the member being removed, or null. */
	readonly removedId: string | null;
	readonly identity: Identity;
}

type Done = ((code: number) => void) & Pick<ProposalDone, 'clientCall'>;
type Added = ((code: number, id: string) => void) & Pick<ProposalDone, 'clientCall'>;

export class MemberChanges {
	readonly #options: MemberChangeOptions;
	readonly #ports: MemberChangePorts;
	readonly leader: LeaderAccess;
	readonly #tables = new AuthTableCache();

	constructor(options: MemberChangeOptions, ports: MemberChangePorts) {
		this.#options = options;
		this.#ports = ports;
		this.leader = new LeaderAccess(ports);
	}

	/** `done` receives the result code and the new member's ID. While auth is enabled, `identity` must have the root role. */
	add(request: { readonly peerUrls: readonly string[]; readonly learner: boolean }, done: Added, identity: Identity = ANONYMOUS): void {
		const parsed = parsePeerUrls(request.peerUrls);
		if (!parsed.ok) {
			done(CODES.bad_member_urls.code, '');
			return;
		}
		const { maxLearners: learnersMax, strictReconfigCheck } = this.#options;
		const peerUrls = parsed.urls;
		const id = this.#newId(peerUrls);
		const body = encodeAddMember({ id, peerUrls, learner: request.learner, learnersMax });
		const mayAdd = strictReconfigCheck && !request.learner ? mayAddVoter : null;
		this.#proposeIf(mayAdd, { kind: COMMAND_KIND.add_member, body, removedId: null, identity }, withId(done, id));
	}

	remove(id: string, done: Done, identity: Identity = ANONYMOUS): void {
		const check = this.#options.strictReconfigCheck ? (known: ClusterView) => mayRemove(known, id) : null;
		this.#proposeIf(check, { kind: COMMAND_KIND.remove_member, body: encodeMemberId({ id }), removedId: id, identity }, done);
	}

	update(id: string, peerUrls: readonly string[], done: Done, identity: Identity = ANONYMOUS): void {
		const parsed = parsePeerUrls(peerUrls);
		if (parsed.ok) {
			const body = encodeUpdateMember({ id, peerUrls: parsed.urls });
			this.#proposeIf(null, { kind: COMMAND_KIND.update_member, body, removedId: null, identity }, done);
		} else {
			done(CODES.bad_member_urls.code);
		}
	}

	promote(id: string, done: Done, identity: Identity = ANONYMOUS): void {
		const check = (known: ClusterView): number => {
			const code = isReady(known, id);
			return code === CODES.ok.code && this.#options.strictReconfigCheck ? mayPromote(known) : code;
		};
		this.#proposeIf(check, { kind: COMMAND_KIND.promote_member, body: encodeMemberId({ id }), removedId: null, identity }, done);
	}

	/** Replaces a voter with a new member or a promoted learner in one step. `done` gets the ID of the incoming member. */
	replace(request: { readonly incoming: IncomingMember; readonly replaces: string }, done: Added, identity: Identity = ANONYMOUS): void {
		const { incoming, replaces } = request;
		const isLearner = 'promotes' in incoming;
		const peerUrls = isLearner ? [] : incoming.peerUrls;
		const id = isLearner ? incoming.promotes : this.#newId(peerUrls);
		const check = (known: ClusterView): number => {
			const code = isLearner ? isReady(known, id) : CODES.ok.code;
			return code === CODES.ok.code && this.#options.strictReconfigCheck ? mayReplace(known, { replaces, promotes: isLearner ? id : null }) : code;
		};
		const proposal = { kind: COMMAND_KIND.replace_member, body: encodeReplaceMember({ id, peerUrls, replaces }), removedId: replaces, identity };
		this.#proposeIf(isLearner || this.#options.strictReconfigCheck ? check : null, proposal, withId(done, id));
	}

	#newId(peerUrls: readonly string[]): string {
		const { sha1, unixSeconds } = this.#ports;
		return idToHex(addedMemberId({ peerUrls, token: this.#options.initialClusterToken, unixSeconds: unixSeconds() }, sha1));
	}

	#proposeIf(check: ((known: ClusterView) => number) | null, proposal: Proposal, done: Done): void {
		const { worker } = this.#ports;
		// Authorize first, so that an unauthorized request cannot cause a leadership transfer.
		const refusal = worker.reader.read((view) => checkRoot(this.#tables.of(view), proposal.identity));
		if (refusal !== CODES.ok.code) {
			done(refusal);
			return;
		}
		const propose = (): void => worker.propose(proposal.kind, proposal.body, done, proposal.identity);
		const proceed = (): void => {
			const slot = proposal.removedId === null ? undefined : worker.reader.read(list).find(({ id }) => id === proposal.removedId)?.slot;
			if (slot === undefined) {
				propose();
			} else {
				this.leader.moveAwayFrom(slot, propose);
			}
		};
		if (check === null) {
			proceed();
			return;
		}
		this.leader.fetchProgress((progress) => {
			const code = progress === null ? CODES.unhealthy.code : check({ members: worker.reader.read(list), progress });
			if (code === CODES.ok.code) {
				proceed();
			} else {
				done(code);
			}
		});
	}
}

function withId(done: Added, id: string): Done {
	return forCall(done.clientCall, (code: number) => done(code, id));
}
