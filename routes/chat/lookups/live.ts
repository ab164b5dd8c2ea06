/** Reads an answer from Proxmox, as the pages of guests, nodes and storages do. */
import type { Asked, Said } from '../../../lib/assistant/chat/lookups/lookup.ts'
import { asLines, plainText } from '../../../lib/assistant/chat/lookups/saying.ts'
import { createReader } from '../../cluster/live-reads.ts'
import type { RouteServices } from '../../context.ts'

export type LiveLookupContext = Pick<RouteServices, 'proxmox' | 'clock' | 'log'>
export type LiveReadOptions = { signal: AbortSignal }

export const inWords = (pairs: [string, string][]): string[] =>
  pairs.map(([what, is]) => `${what}: ${plainText(is)}`)

/** Sends no request to a node that is not online: it would only time out. */
export const createLive = (app: LiveLookupContext) => {
  const read = createReader(app)
  return <T>(
    asked: Asked,
    { node, label }: { node: string; label: string },
    get: (options: LiveReadOptions) => Promise<T>,
    say: (value: T) => string | string[],
  ): Said => {
    if (asked.snapshot.nodes.find(({ name }) => name === node)?.reach !== 'online')
      return `${label}: not known, because ${plainText(node)} is not online.`
    return async () => {
      const got = await read(get)
      if (got.error) return `${label}: not known. ${plainText(got.error.message)}`
      const said = say(got.value)
      return Array.isArray(said) ? asLines(label, said, 20) : `${label}: ${said}.`
    }
  }
}
