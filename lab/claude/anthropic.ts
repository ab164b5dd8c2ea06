/** What the relay reaches in demo mode, so that a run there needs no key and never uses a real one. */
import type { RelayUpstream } from '../../lib/workspaces/agents/relay.ts'
import { type LlmLab, startLlmLab } from '../llm/server.ts'

const REPLY = {
  text: 'This is the simulated model of demo mode.',
  usage: { in: 900, out: 420, cacheRead: 18_000, cacheWrite: 1200 },
}

/** The server starts with the first request. */
export const createDemoAnthropic = () => {
  let server: Promise<LlmLab> | undefined
  return {
    async upstream(): Promise<RelayUpstream> {
      server ??= startLlmLab({ claude: [REPLY] })
      return { baseUrl: (await server).claudeUrl, key: 'demo' }
    },
    close: async () => (await server)?.close(),
  }
}
