/** Limits of tools that pages must know too. */

/** Guests in one update or rehearsal. */
export const MOST_UPDATED = 200
