/** Compares scopes. */
import type { Scope } from '../../base/requester.ts'

const rank: Record<Scope, number> = { view: 0, operate: 1, admin: 2 }
export const covers = (have: Scope, need: Scope): boolean => rank[have] >= rank[need]
export const lesser = (a: Scope, b: Scope): Scope => (covers(a, b) ? b : a)
