/** Reads the dashboard's server-sent event stream, as the page does. */
import type { ClusterEvent, ClusterState } from '../../../src/protocol/interfaces/dashboard-state.ts';
import type { Member } from '../members/member.ts';

/** Returns the first state of a new event stream from the member. It lacks the report of a member that was slow to respond. */
export async function nextState(member: Member, headers: Record<string, string> = {}): Promise<ClusterState> {
	const stop = new AbortController();
	const response = await fetch(`${member.clientUrl}/dashboard/events`, { headers, signal: stop.signal });
	let text = '';
	for await (const chunk of response.body ?? []) {
		text += Buffer.from(chunk).toString('utf8');
		if (text.includes('\n\n')) {
			break;
		}
	}
	stop.abort();
	return JSON.parse(text.slice('data: '.length, text.indexOf('\n\n'))) as ClusterState;
}

/** Acts like an open dashboard page: receives events until it is closed. */
export class OpenStream {
	/** Events after the first are deltas: they have only the changed metric lines, and omit elections and slow calls that are unchanged. */
	latest: ClusterEvent | null = null;
	bytes = 0;
	readonly #stop = new AbortController();
	readonly #done: Promise<void>;

	constructor(member: Member) {
		this.#done = this.#read(member);
	}

	async close(): Promise<void> {
		this.#stop.abort();
		await this.#done;
	}

	async #read({ clientUrl }: Member): Promise<void> {
		try {
			const response = await fetch(`${clientUrl}/dashboard/events`, { signal: this.#stop.signal });
			let text = '';
			for await (const chunk of response.body ?? []) {
				this.bytes += chunk.length;
				text += Buffer.from(chunk).toString('utf8');
				const end = text.lastIndexOf('\n\n');
				if (end !== -1) {
					const begin = text.lastIndexOf('data: ', end);
					this.latest = JSON.parse(text.slice(begin + 'data: '.length, end)) as ClusterEvent;
					text = text.slice(end + 2);
				}
			}
		} catch (error) {
			if (!this.#stop.signal.aborted) {
				throw error;
			}
		}
	}
}
