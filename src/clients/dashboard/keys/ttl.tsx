/** Shows the remaining TTL of a lease or a v2 key. It is a duration from the member, so the browser's wall clock does not matter. */
import { useEffect, useState } from 'preact/hooks';
import type { LeaseTtl } from '../../../protocol/interfaces/key-browser.ts';
import type { Bytes } from './bytes.ts';
import type { Failure } from './model.ts';
import { readLease } from './requests.ts';

const TICK_MILLISECONDS = 1_000;

/** Polls, because a renewal causes no watch event. */
export function Lease({ of, id }: { readonly of: Bytes; readonly id: string }) {
	const [ttl, setTtl] = useState<LeaseTtl | Failure | null>(null);
	useEffect(() => {
		let isOver = false;
		const poll = async (): Promise<void> => {
			const found = isOver || document.hidden ? null : await readLease(of);
			if (!isOver) {
				setTtl(found);
				if (found === null || !('failure' in found) || found.failure === 'temporary') {
					setTimeout(poll, TICK_MILLISECONDS);
				}
			}
		};
		void poll();
		return () => {
			isOver = true;
		};
	}, [of]);
	return (
		<>
			<span class="key">{id}</span>
			{ttl !== null && `, ${describeTtl(ttl)}`}
		</>
	);
}

function describeTtl(ttl: LeaseTtl | Failure): string {
	if ('failure' in ttl) {
		return `TTL unknown: ${ttl.message}`;
	}
	return ttl.grantedSeconds === 0 ? 'expired' : `${ttl.remainingSeconds} s left of ${ttl.grantedSeconds} s`;
}

/** `until` is on the clock of `performance.now`. */
export function Countdown({ until }: { readonly until: number }) {
	const [, setTicks] = useState(0);
	useEffect(() => {
		const timer = setInterval(() => setTicks((ticks) => ticks + 1), TICK_MILLISECONDS);
		return () => clearInterval(timer);
	}, []);
	return <>{Math.max(0, Math.ceil((until - performance.now()) / 1_000))} s left</>;
}
