/** The JSON of the summary of a conversation. */
import * as z from 'zod'

export const summarised = () => z.strictObject({ conversation: z.number(), actions: z.number() })
