/** What a batch of the store has to say to the lanes: one `settled` for each, with only its own requests in it; and to the store itself. */
import { assert } from '../../base/assert.ts';
import { isPlain, laneOf, type RequestId, STORE_LANE } from '../../base/brand.ts';
import type { Settled } from '../../protocol/messages.ts';

export type StoreProgress = Omit<Settled, 'kind' | keyof Columns>;

interface Columns {
	readonly requestIds: RequestId[];
	readonly codes: number[];
	readonly responses: Uint8Array[];
}

export class LaneAnswers {
	readonly #columns: Columns[];
	readonly #own: Columns = { requestIds: [], codes: [], responses: [] };
	/** Lanes will read the store as the batch left it, without asking for a commit. */
	needsCommit = false;

	constructor(lanes: number) {
		assert(lanes > 0, () => `a member with ${lanes} lanes`);
		this.#columns = [];
		while (this.#columns.length < lanes) {
			this.#columns.push(noColumns());
		}
	}

	/** A request of a lane that there is not comes from a damaged command: nobody waits for it. */
	add(requestId: RequestId, code: number, response: Uint8Array): void {
		const lane = laneOf(requestId);
		const columns = lane === STORE_LANE ? this.#own : this.#columns[lane];
		if (columns !== undefined) {
			columns.requestIds.push(requestId);
			columns.codes.push(code);
			columns.responses.push(response);
			this.needsCommit ||= lane !== STORE_LANE && !isPlain(requestId);
		}
	}

	/** What became of the store's own commands. */
	forStore(visit: (requestId: RequestId, code: number, response: Uint8Array) => void): void {
		this.#own.requestIds.forEach((requestId, i) => {
			visit(requestId, this.#own.codes[i] as number, this.#own.responses[i] as Uint8Array);
		});
	}

	toSettled(lane: number, { upTo, revision, visible, isUrgent, generation }: StoreProgress): Settled {
		const columns = this.#columns[lane];
		assert(columns !== undefined, () => `no lane ${lane}`);
		const { requestIds, codes, responses } = columns;
		return { kind: 'settled', upTo, revision, visible, isUrgent, generation, requestIds, codes, responses };
	}
}

function noColumns(): Columns {
	return { requestIds: [], codes: [], responses: [] };
}
