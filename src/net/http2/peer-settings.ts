/** Parses and validates the SETTINGS of the remote HTTP/2 endpoint (RFC 9113, 6.5). */
import { H2_SETTINGS_MAX } from '../../base/limits.ts';
import { readUint32 } from '../../base/uint48.ts';
import { FRAME_BYTES_MAX, H2_ERROR, H2ConnectionError, SETTING, WINDOW_BYTES_DEFAULT, WINDOW_BYTES_MAX } from './frames.ts';

export interface PeerSettings {
	/** The smallest SETTINGS_HEADER_TABLE_SIZE received so far. Our encoder must signal a decrease (RFC 7541, 4.2), and ignores any increase. */
	readonly headerTableBytes: number;
	readonly initialWindowBytes: number;
}

export const PEER_SETTINGS_DEFAULT: PeerSettings = {
	headerTableBytes: 4_096,
	initialWindowBytes: WINDOW_BYTES_DEFAULT,
};

const FRAME_BYTES_LIMIT = 2 ** 24 - 1;
const PAIR_BYTES = 6;

/** Applies the SETTINGS payload in bytes[lo, hi). */
export function changeSettings(before: PeerSettings, bytes: Uint8Array, lo: number, hi: number): PeerSettings {
	if ((hi - lo) % PAIR_BYTES !== 0) {
		throw new H2ConnectionError(H2_ERROR.frameSize, `SETTINGS has an invalid length of ${hi - lo} bytes`);
	}
	if ((hi - lo) / PAIR_BYTES > H2_SETTINGS_MAX) {
		throw new H2ConnectionError(H2_ERROR.enhanceYourCalm, 'too_many_settings');
	}
	let settings = before;
	for (let at = lo; at < hi; at += PAIR_BYTES) {
		settings = changeOne(settings, ((bytes[at] as number) << 8) | (bytes[at + 1] as number), readUint32(bytes, at + 2));
	}
	return settings;
}

function changeOne(settings: PeerSettings, id: number, value: number): PeerSettings {
	switch (id) {
		case SETTING.headerTableSize:
			return { ...settings, headerTableBytes: Math.min(value, settings.headerTableBytes) };
		case SETTING.enablePush:
			if (value > 1) {
				throw new H2ConnectionError(H2_ERROR.protocol, `invalid SETTINGS_ENABLE_PUSH value ${value}`);
			}
			return settings;
		case SETTING.initialWindowSize:
			if (value > WINDOW_BYTES_MAX) {
				throw new H2ConnectionError(H2_ERROR.flowControl, `invalid SETTINGS_INITIAL_WINDOW_SIZE value ${value}`);
			}
			return { ...settings, initialWindowBytes: value };
		case SETTING.maxFrameSize:
			if (value < FRAME_BYTES_MAX || value > FRAME_BYTES_LIMIT) {
				throw new H2ConnectionError(H2_ERROR.protocol, `invalid SETTINGS_MAX_FRAME_SIZE value ${value}`);
			}
			// Ignored: our frames never exceed the lowest valid value of this setting.
			return settings;
		default:
			// Unknown settings must be ignored. The client's limits on concurrent streams and header list size are also ignored.
			return settings;
	}
}
