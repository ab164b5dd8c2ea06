/** Makes every setting of a schema optional, because the rest comes from the files that it extends. */
import * as z from 'zod'
import { layersOf } from '../../../base/yaml/schema-hints.ts'

/** The same checks without defaults; `null` is allowed everywhere, as it deletes a setting. */
export const partialOf = (schema: z.core.$ZodType): z.core.$ZodType => {
  const inner = layersOf(schema).at(-1)!
  const error = inner._zod.def.error as z.core.$ZodErrorMap | undefined
  const params = error ? { error } : {}
  if (inner instanceof z.ZodObject) {
    const shape = Object.entries(inner.shape as Record<string, z.core.$ZodType>).map(
      ([key, value]) => [key, z.nullish(partialOf(value))],
    )
    return z.strictObject(Object.fromEntries(shape), params)
  }
  return inner instanceof z.ZodArray ? z.array(partialOf(inner.element), params) : inner
}
