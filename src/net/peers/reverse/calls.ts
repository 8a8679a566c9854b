/** Lets an API worker call a member that it cannot dial. Such a call goes through the peer actor, which has the reverse connections (dialer.ts). */
import type { PeerCall } from '../../../protocol/messages.ts';
import type { PeerRpc } from '../rpcs.ts';

/** `done` receives the body of the response, or null. It receives null at once if the member has no reverse connection. */
export type CallInReverse = (call: PeerCall, done: (body: string | null) => void) => void;

interface Call<Input, Output> {
	/** The member's ID. */
	readonly to: string;
	readonly rpc: Omit<PeerRpc<Input, Output>, 'handle'>;
	readonly input: Input;
	readonly milliseconds: number;
}

export class ReverseCalls {
	readonly #send: CallInReverse;
	/** The members whose last call succeeded in reverse. They are not dialed first, because a firewall may let each dial time out. */
	readonly #reversed = new Set<string>();

	constructor(send: CallInReverse) {
		this.#send = send;
	}

	/** Returns null if the call fails both ways. */
	async call<Input, Output>(call: Call<Input, Output>, callDirectly: () => Promise<Output | null>): Promise<Output | null> {
		if (this.#reversed.has(call.to)) {
			return (await this.#callInReverse(call)) ?? callDirectly();
		}
		return (await callDirectly()) ?? this.#callInReverse(call);
	}

	async #callInReverse<Input, Output>({ to, rpc, input, milliseconds }: Call<Input, Output>): Promise<Output | null> {
		const { method, path, keepsConnection } = rpc;
		const { headers = {}, body = '' } = rpc.write(input);
		const call = { to, method, path, headers, body, keepsConnection, timeoutMilliseconds: milliseconds };
		const response = await new Promise<string | null>((resolve) => this.#send(call, resolve));
		if (response === null) {
			this.#reversed.delete(to);
			return null;
		}
		this.#reversed.add(to);
		return rpc.check(response, input);
	}
}
