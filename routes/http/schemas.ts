/** JSON responses that several routes share. */
import * as z from 'zod'

export const failure = () =>
  z.strictObject({
    error: z.strictObject({
      kind: z.enum([
        'unreachable',
        'timeout',
        'untrusted',
        'unauthorized',
        'forbidden',
        'not-found',
        'invalid',
        'conflict',
        'halted',
        'busy',
        'failed',
        'broken',
      ]),
      message: z.string(),
      next: z.string().nullable(),
      details: z.record(z.string(), z.string()),
      near: z.array(z.string()).optional(),
    }),
  })

/** For JSON without a schema of ours: neither the compiler nor OpenAPI knows its fields. */
export const undescribed = () => z.unknown()
