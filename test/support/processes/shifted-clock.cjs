/** Preloaded into a member to set its clock back by CLOCK_LATE_MS milliseconds. */
const offsetMs = Number(process.env.CLOCK_LATE_MS);
const now = Date.now;
Date.now = () => now() - offsetMs;
