/**
 * Executes steps on both systems until a response differs in a way that known-differences.md does not list. Tracks each user's password and tokens.
 */
import assert from 'node:assert/strict';
import { eventually } from '../../support/eventually.ts';
import { expectedError, REFUSAL } from './advisories.ts';
import type { Caller, CallResult } from './caller.ts';
import { inLatestForm } from './latest-forms.ts';
import { ANONYMOUS, type AnyRequest, BAD_TOKEN_USER, ROOT, type Step, USERS } from './steps.ts';
import type { Subjects } from './subjects.ts';

export interface Difference {
	readonly at: number;
	readonly step: Step;
	readonly quorate: string;
	readonly etcd: string;
}

type Tokens = { readonly quorate: string; readonly etcd: string };
type RequestStep = Extract<Step, { readonly kind: 'request' }>;

const INVALID_TOKENS = { quorate: 'nobody.1', etcd: 'nobody.1' };
const NONE = { quorate: null, etcd: null };
const INVALID_TOKEN = 'etcdserver: invalid auth token';
/** Validation errors, which etcd returns before any authorization check. */
const VALIDATION_ERROR =
	/^status 3: etcdserver: (?:key is not provided|duplicate key given|value is provided|lease is provided|mvcc: required|too many)/;

export class Comparison {
	readonly #subjects: Subjects;
	readonly #tokens = new Map<string, Tokens>();
	readonly #passwords = new Map<string, string>();
	#enabled = false;
	#revision = 1;
	/** Counts the matching responses by kind. */
	readonly coverage = new Map<string, number>();

	constructor(subjects: Subjects) {
		this.#subjects = subjects;
	}

	async findDifference(steps: readonly Step[]): Promise<Difference | null> {
		for (const [at, step] of steps.entries()) {
			const found = await this.#execute(step);
			if (found !== null) {
				return { at, step, ...found };
			}
		}
		return null;
	}

	/** Checks at the end that all members have the same hash, which covers users, roles and tokens, and report the same users and roles as etcd. */
	async findFinalDifference(): Promise<string | null> {
		await this.#subjects.rejoin();
		// A restarted member has lost its tokens.
		this.#tokens.clear();
		const unequal = await this.#unequalMembers();
		const requests: AnyRequest[] = [{ kind: 'user_list' }, { kind: 'role_list' }, ...USERS.map((name) => ({ kind: 'user_get' as const, name }))];
		for (const [at, request] of requests.entries()) {
			const found = await this.#request({ kind: 'request', user: ROOT, at, request });
			if (found !== null) {
				return JSON.stringify({ request, ...found });
			}
		}
		return unequal;
	}

	async #execute(step: Step): Promise<{ readonly quorate: string; readonly etcd: string } | null> {
		switch (step.kind) {
			case 'kill':
				await this.#subjects.kill(step.at);
				return null;
			case 'rejoin': {
				if (!(await this.#subjects.rejoin())) {
					return null;
				}
				// A restarted member has lost its tokens, but its users and roles must match those of the others.
				this.#tokens.clear();
				const unequal = await this.#unequalMembers();
				return unequal === null ? null : { quorate: unequal, etcd: '' };
			}
			case 'request':
				return this.#request(step);
		}
	}

	async #request(step: RequestStep): Promise<{ readonly quorate: string; readonly etcd: string } | null> {
		const quorate = await this.#subjects.member(step.at);
		const first = await this.#sendToBoth(quorate, step);
		if (typeof first !== 'string' || !first.endsWith(INVALID_TOKEN) || step.user === BAD_TOKEN_USER || !this.#tokens.delete(step.user)) {
			return typeof first === 'string' ? null : first;
		}
		// The user's token is no longer valid. Retry with a new one.
		const second = await this.#sendToBoth(quorate, step);
		return typeof second === 'string' ? null : second;
	}

	/** Returns the response if both systems agree, and otherwise both responses. */
	async #sendToBoth(quorate: Caller, { user, request }: RequestStep): Promise<string | { readonly quorate: string; readonly etcd: string }> {
		const tokens = await this.#tokensOf(quorate, user);
		if ('differ' in tokens) {
			return tokens.differ;
		}
		const { etcd } = this.#subjects;
		// Later versions of etcd ignore the token while auth is disabled, so 3.4 gets none (known-differences.md, `auth-off-token`).
		const token = this.#enabled ? tokens.etcd : null;
		const password = request.kind === 'authenticate' ? this.#passwordFor(request) : '';
		const refusal = await expectedError(etcd, request, token, USERS.includes(user) ? user : ROOT);
		const [ours, sent] = await Promise.all([
			sendWithRetry(quorate, request, tokens.quorate, this.#revision, password),
			refusal === null ? etcd.send(request, token, this.#revision, password) : null,
		]);
		// On etcd, a malformed request fails validation first, regardless of the user.
		const theirs = sent ?? (VALIDATION_ERROR.test(ours.text) ? await etcd.send(request, token, this.#revision) : null);
		const expected = inLatestForm(request, theirs?.text ?? (refusal as string));
		if (ours.text !== expected && !(this.#enabled && isRefusedBeforeValidation(ours.text, expected))) {
			return { quorate: ours.text, etcd: expected };
		}
		this.#trackEffects(request, ours);
		this.#count(request, expected);
		return ours.text;
	}

	/** Returns the tokens to send for a user. Logs in if there are none yet and the password is known. */
	async #tokensOf(
		quorate: Caller,
		user: string,
	): Promise<Tokens | typeof NONE | { readonly differ: { readonly quorate: string; readonly etcd: string } }> {
		const password = this.#passwords.get(user);
		if (user === ANONYMOUS) {
			return NONE;
		}
		const held = this.#tokens.get(user);
		if (held !== undefined || !this.#enabled || password === undefined) {
			return held ?? INVALID_TOKENS;
		}
		const request = { kind: 'authenticate', name: user, isCorrect: true } as const;
		const [ours, theirs] = await Promise.all([
			sendWithRetry(quorate, request, null, 0, password),
			this.#subjects.etcd.send(request, null, 0, password),
		]);
		if (ours.text !== 'ok' || theirs.text !== 'ok') {
			return { differ: { quorate: `login of ${user}: ${ours.text}`, etcd: `login of ${user}: ${theirs.text}` } };
		}
		const tokens = { quorate: ours.token, etcd: theirs.token };
		this.#tokens.set(user, tokens);
		return tokens;
	}

	#passwordFor({ name, isCorrect }: { readonly name: string; readonly isCorrect: boolean }): string {
		return isCorrect ? (this.#passwords.get(name) ?? 'unknown') : 'wrong';
	}

	/** Tracks the effects of a successful request that matter to later requests. */
	#trackEffects(request: AnyRequest, { text, revision }: CallResult): void {
		this.#revision = Math.max(this.#revision, revision);
		if (text.startsWith('status')) {
			return;
		}
		if (request.kind === 'auth_enable' || request.kind === 'auth_disable') {
			this.#enabled = request.kind === 'auth_enable';
		} else if (request.kind === 'user_delete') {
			this.#passwords.delete(request.name);
		} else if (request.kind === 'user_add' && request.password !== null) {
			this.#passwords.set(request.name, request.password);
		} else if (request.kind === 'user_change_password' && this.#passwords.has(request.name)) {
			this.#passwords.set(request.name, request.password);
		}
	}

	#count({ kind }: AnyRequest, response: string): void {
		const label = response.startsWith('status') || response.startsWith('canceled') ? `${kind}: ${response}` : kind;
		this.coverage.set(label, (this.coverage.get(label) ?? 0) + 1);
	}

	async #unequalMembers(): Promise<string | null> {
		const members = await this.#subjects.all();
		const tokens = await this.#tokensOf(members[0] as Caller, ROOT);
		assert.ok(!('differ' in tokens), `root's login differs: ${JSON.stringify(tokens)}`);
		// Make every member catch up before hashing.
		await this.#subjects.all();
		const hashes = await Promise.all(members.map((member) => member.hash(tokens.quorate)));
		return new Set(hashes).size === 1 && hashes[0]?.startsWith('hash') === true ? null : `member hashes: ${hashes.join(', ')}`;
	}
}

/**
 * Retries a login that is throttled for too many wrong passwords (known-differences.md, `auth-limits`). Clients can see this deliberate difference.
 * A throttled login has no effect, and the result of the retry is compared.
 */
async function sendWithRetry(quorate: Caller, request: AnyRequest, token: string | null, at: number, password: string): Promise<CallResult> {
	return eventually(
		async () => {
			const result = await quorate.send(request, token, at, password);
			return request.kind === 'authenticate' && result.text.includes('too many requests') ? null : result;
		},
		{ what: 'the login throttling to end', everyMs: 100 },
	);
}

/**
 * An allowed difference (known-differences.md, `auth-form`). A client can see it, but only with a request that can never succeed. Neither
 * system executes that request, and a client that logs in again and has the permission gets etcd's error.
 */
function isRefusedBeforeValidation(ours: string, theirs: string): boolean {
	return REFUSAL.test(ours) && VALIDATION_ERROR.test(theirs);
}
