/** Stored as `endedBy` of an incident that no action has ended; released in JSON, so it never changes. */
export const BY_ITSELF = 'by itself'
