/**
 * The hook that provides the page's live data from one stream of server-sent events (stream.ts, stream-state.ts). The key browser's watch (the tail)
 * shares this stream, because browsers limit the connections per host. The stream is closed while the page is hidden.
 */
import { useEffect, useState } from 'preact/hooks';
import type { ClusterEvent, LeaderRttHistory } from '../../../protocol/interfaces/dashboard-state.ts';
import type { TailBatch } from '../../../protocol/interfaces/key-tail.ts';
import { emptyHistory, historyFrom, type RttHistory, withRttSample } from '../../status/rtt-history.ts';
import { EMPTY_STREAM_STATE, rttSampleOf, type StreamState, withEvent } from '../../status/stream-state.ts';
import { NO_TAIL, type TailState, withBatch } from '../keys/tail-state.ts';
import { fetchJson } from './fetch-json.ts';
import { listenWhileVisible } from './stream.ts';

export interface Live extends StreamState {
	/** Seconds since the last event, or 0 if an event arrived within the last SILENT_SECONDS. */
	readonly silentSeconds: number;
	/** Set when the stream disconnects, and cleared by the next event. */
	readonly isDisconnected: boolean;
	/** Null until the history has been fetched. */
	readonly rttHistory: RttHistory | null;
	readonly tail: TailState;
	/** Starts tailing the keys with this base64 prefix. Pass null to stop. */
	readonly follow: (prefix: string | null) => void;
}

const SILENT_SECONDS = 3;
const CLOCK_MILLISECONDS = 500;

export function useLive(): Live {
	const [streamState, setStreamState] = useState<StreamState>(EMPTY_STREAM_STATE);
	const [rttHistory, setRttHistory] = useState<RttHistory | null>(null);
	const [silentSeconds, setSilentSeconds] = useState(0);
	const [isDisconnected, setDisconnected] = useState(false);
	const [followed, follow] = useState<string | null>(null);
	const [tail, setTail] = useState<TailState>(NO_TAIL);
	useEffect(() => {
		let newest = streamState;
		let newestHistory = rttHistory;
		let isFetchingHistory = false;
		let newestTail = NO_TAIL;
		let receivedAt = performance.now();
		setTail(NO_TAIL);
		const show = (): void => {
			if (!document.hidden) {
				setStreamState(newest);
				setRttHistory(newestHistory);
				const seconds = (performance.now() - receivedAt) / 1_000;
				setSilentSeconds(seconds > SILENT_SECONDS ? Math.round(seconds) : 0);
			}
		};
		const onState = (data: string): void => {
			receivedAt = performance.now();
			setDisconnected(false);
			const event = JSON.parse(data) as ClusterEvent;
			newest = withEvent(newest, event, receivedAt);
			if (event.isWhole) {
				// The event holds the full state, so the stream has just started or has skipped events. Fetch the missed RTT history.
				isFetchingHistory = true;
				void fetchJson<LeaderRttHistory>('past').then((response) => {
					isFetchingHistory = false;
					newestHistory = typeof response === 'string' ? (newestHistory ?? emptyHistory(Date.now())) : historyFrom(response);
					show();
				});
			}
			if (newestHistory !== null && newest.state !== null && !isFetchingHistory) {
				newestHistory = withRttSample(newestHistory, rttSampleOf(newest.state));
			}
			show();
		};
		const onTail = (data: string): void => {
			newestTail = withBatch(newestTail, JSON.parse(data) as TailBatch);
			setTail(newestTail);
		};
		const unsubscribe = listenWhileVisible({
			address: () => (followed === null ? 'events' : `events?${new URLSearchParams({ tail: followed, after: String(newestTail.revision) })}`),
			resumed: () => {
				receivedAt = performance.now();
			},
			lost: () => setDisconnected(true),
			handlers: { message: onState, tail: onTail },
		});
		const clock = setInterval(show, CLOCK_MILLISECONDS);
		return () => {
			unsubscribe();
			clearInterval(clock);
		};
	}, [followed]);
	return { ...streamState, rttHistory, tail, follow, silentSeconds, isDisconnected };
}
