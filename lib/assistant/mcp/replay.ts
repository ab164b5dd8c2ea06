/**
 * Keeps the latest messages of a session, so that a client can continue after a lost connection,
 * such as through a proxy that cuts requests after 60 s.
 */
import type { EventStore } from '@modelcontextprotocol/sdk/server/webStandardStreamableHttp.js'
import type { JSONRPCMessage } from '@modelcontextprotocol/sdk/types.js'

/** Limits per session. The oldest messages are dropped first. */
const LIMITS = { messages: 100, characters: 262_144 }

type Sent = { stream: string; message: JSONRPCMessage; size: number }

export const createReplayStore = (limits = LIMITS): EventStore => {
  const sent = new Map<string, Sent>()
  let serial = 0
  let size = 0
  const remove = (id: string, { size: freed }: Sent) => {
    sent.delete(id)
    size -= freed
  }
  return {
    async storeEvent(stream, message) {
      serial += 1
      const one = { stream, message, size: JSON.stringify(message).length }
      sent.set(String(serial), one)
      size += one.size
      for (const [id, old] of sent) {
        const fits = sent.size <= limits.messages && size <= limits.characters
        if (fits || old === one) break
        remove(id, old)
      }
      return String(serial)
    },
    getStreamIdForEventId: async (id) => sent.get(id)?.stream,
    async replayEventsAfter(last, { send }) {
      const stream = sent.get(last)?.stream ?? ''
      for (const [id, later] of sent)
        if (later.stream === stream && Number(id) > Number(last)) await send(id, later.message)
      return stream
    },
  }
}
