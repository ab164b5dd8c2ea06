import type { RevertKind } from './types.ts'

/** Stored jobs name these keys. A job keeps and changes in this order, and returns in reverse. */
export const REVERT_KINDS: Record<string, RevertKind<unknown>> = {}
