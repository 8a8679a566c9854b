/** Thresholds for the room that a disk has beyond its margin. They are apart, so that the state does not flip with every few writes. */

/** Below this a member is short of disk: it is about one large request. */
export const SHORT_BELOW_BYTES = 2 * 2 ** 20;
/** From this on it is no longer. */
export const ROOM_AGAIN_BYTES = 16 * 2 ** 20;
