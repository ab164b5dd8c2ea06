import * as z from 'zod'
import { STATES } from '../../lib/cluster/applications/types.ts'
import type { ListedTile } from '../../views/applications/apps.ts'

export const appRow = () =>
  z.strictObject({
    id: z.string().nullable().meta({ description: 'Null for a ping or push check' }),
    name: z.string(),
    state: z.enum(STATES),
    page: z.string(),
    address: z.string().nullable().meta({ description: 'Where its button Open leads' }),
    availability: z.number().nullable().meta({ description: 'Of the last 30 days, from 0 to 1' }),
    hasUpdate: z.boolean(),
    isHidden: z.boolean(),
  })

type Listed = Pick<
  ListedTile,
  'application' | 'name' | 'state' | 'href' | 'address' | 'availability' | 'hasUpdate'
>

export const toAppRow = (one: Listed): z.infer<ReturnType<typeof appRow>> => ({
  id: one.application?.id ?? null,
  name: one.name,
  state: one.state,
  page: one.href,
  address: one.address ?? null,
  availability: one.availability.share ?? null,
  hasUpdate: one.hasUpdate,
  isHidden: one.application?.isHidden === true,
})

export const usage = () => {
  const value = z.number().nullable()
  const peak = z.strictObject({ value: z.number(), at: z.string() }).nullable()
  const measure = z.strictObject({ now: value, peak })
  return z.strictObject({
    cpu: measure.meta({ description: 'A share of all cores of its machine, from 0 to 1' }),
    memory: measure.meta({ description: 'In bytes' }),
    parts: z.array(
      z.strictObject({
        kind: z.enum(['unit', 'container']),
        name: z.string(),
        cpu: value,
        memory: value,
      }),
    ),
  })
}
