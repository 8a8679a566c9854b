/**
 * Admits the large request messages ("uploads") of one HTTP/2 connection to the input pool. A stream gets the window for the rest of its message once
 * the message is reserved. The connection's own window is always refilled, so admitted messages can finish, and small ones pass those that wait.
 *
 * What a client can send without a reservation depends on the initial window of its streams:
 *
 *   default   64 KiB. A larger message costs one more round trip.
 *   wide      after such a message, so that the next ones need no additional round trip. Only a few connections have it at a time.
 *   narrow    while uploads of this connection wait, so that further ones hold little memory.
 */
import { H2_CONNECTION_WINDOW_BYTES, H2_STREAM_WINDOW_BYTES } from '../../../base/limits.ts';
import { SETTING, WINDOW_BYTES_DEFAULT } from '../../../net/http2/frames.ts';
import type { MemoryPool, PoolAccount } from '../../../protocol/interfaces/memory-pool.ts';
import type { H2Outbox } from './outbox.ts';
import { NARROW_WINDOW_BYTES } from './stream-window.ts';

export interface Upload {
	readonly account: PoolAccount;
	readonly bytes: number;
	/** Called when an upload that had to wait is reserved. */
	admitted(): void;
	evict(): void;
}

export interface UploadsPorts {
	readonly outbox: Pick<H2Outbox, 'control'>;
	readonly wideWindows: WideWindows;
	now(): number;
}

const WIDE_CONNECTIONS_MIN = 4;
/** A connection keeps its wide window for at least this long after an upload. */
const WIDE_MILLISECONDS_MIN = 1_000;

export class Uploads {
	readonly #ports: UploadsPorts;
	readonly #waiting = new Set<Upload>();
	#windowBytes = WINDOW_BYTES_DEFAULT;

	constructor(ports: UploadsPorts) {
		this.#ports = ports;
	}

	/** Returns true if the upload was reserved at once. */
	add(upload: Upload): boolean {
		const granted = (): void => {
			this.#waiting.delete(upload);
			upload.admitted();
		};
		if (upload.account.reserve(upload.bytes, granted)) {
			const wantsWide = upload.bytes > WINDOW_BYTES_DEFAULT && this.#windowBytes !== NARROW_WINDOW_BYTES;
			if (wantsWide && this.#ports.wideWindows.claim(this, this.#ports.now())) {
				this.#setWindow(H2_STREAM_WINDOW_BYTES);
			}
			return true;
		}
		this.#waiting.add(upload);
		this.#setWindow(NARROW_WINDOW_BYTES);
		return false;
	}

	/** Releases the upload's memory, or ends its wait. */
	remove(upload: Upload): void {
		upload.account.close();
		this.#waiting.delete(upload);
	}

	/** Called periodically. */
	check(): void {
		if (this.#waiting.size === 0) {
			this.leaveWindow(NARROW_WINDOW_BYTES);
		}
	}

	/** Waiting uploads have no read timeout of their own, so they end when that of their connection expires. */
	endWaiting(): void {
		for (const upload of this.#waiting) {
			upload.evict();
		}
	}

	/** Returns to the default window, if the window has the given size. */
	leaveWindow(bytes: number): void {
		if (this.#windowBytes === bytes) {
			this.#setWindow(WINDOW_BYTES_DEFAULT);
		}
	}

	#setWindow(bytes: number): void {
		if (bytes !== this.#windowBytes) {
			this.#windowBytes = bytes;
			this.#ports.outbox.control((writer) => writer.settings([[SETTING.initialWindowSize, bytes]]));
		}
	}
}

/** The connections of an API worker that have the wide window. Each can send one connection window before a narrower setting reaches it. */
export class WideWindows {
	readonly #pool: MemoryPool;
	/** The time of each connection's last upload, oldest first. */
	readonly #holders = new Map<Uploads, number>();

	constructor(pool: MemoryPool) {
		this.#pool = pool;
	}

	claim(connection: Uploads, now: number): boolean {
		this.#holders.delete(connection);
		for (const [oldest, usedAt] of this.#holders) {
			if (this.#holders.size < Math.max(WIDE_CONNECTIONS_MIN, this.#pool.bytesMax / H2_CONNECTION_WINDOW_BYTES)) {
				break;
			}
			if (now - usedAt < WIDE_MILLISECONDS_MIN) {
				return false;
			}
			this.#holders.delete(oldest);
			oldest.leaveWindow(H2_STREAM_WINDOW_BYTES);
		}
		this.#holders.set(connection, now);
		return true;
	}

	closed(connection: Uploads): void {
		this.#holders.delete(connection);
	}
}
