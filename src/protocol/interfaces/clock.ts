/** The clock for metrics, pacing and limits. Actors measure their timeouts by counting ticks instead. */

/** Monotonic time in seconds, from an arbitrary origin. */
export type Clock = () => number;
