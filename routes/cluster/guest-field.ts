import * as z from 'zod'
import { GUEST_REF } from '../../lib/base/sites.ts'

/** A guest in a form or in JSON: `303` or `berlin:303`. */
export const guestField = () =>
  z.union(
    [z.coerce.number().int().min(100).max(999_999_999), z.string().regex(GUEST_REF)],
    'expected a VMID, such as 303',
  )
