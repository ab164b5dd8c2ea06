/** The guests in which an admin lets a model fix outages unasked. Pure. */
import type { OwnershipFacts } from '../ownership.ts'

/** `id` is the name of a paid provider, or `local` with the name of its model. */
export type Fixer = { id: string; title: string; side: 'local' | 'paid' }

/** `model` is the id of a `Fixer`, because a permission for one provider holds for no other. `at` in ms. */
export type ModelPermission = { model: string; identity: OwnershipFacts; by: string; at: number }

/** By the key of the guest, such as `guest/303`. */
export type ModelPermissions = Readonly<Record<string, ModelPermission>>

export const FIX_MINUTES = 20
/** US dollars. */
export const FIX_USD = 0.5

/** The card and the settings both say this, in these words. */
export const describePowers = (model: string, guest: string): string =>
  `${model} is then root in ${guest}. It can read the passwords there and reach the network from there, and a log can mislead it.`
