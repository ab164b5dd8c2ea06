/** Jarvis with scripted models, and a conversation with it. */
import { type LlmLab, type LlmLabOptions, startLlmLab } from '../../lab/llm/server.ts'
import type { Chat, LiveTurn } from '../../lib/assistant/chat/chat.ts'
import type { LlmConfig } from '../../lib/base/config/model-settings.ts'
import type { Requester } from '../../lib/base/requester.ts'
import type { Approver } from '../../lib/tools/approvers.ts'
import { alice } from './cast.ts'
import { type Given, openTestJarvis, type TestJarvis } from './test-jarvis.ts'
import { until } from './until.ts'

export type ChatTestJarvis = TestJarvis & { chat: Chat; llm: LlmLab }

/** Alice in her browser. */
export const desk: Approver = {
  kind: 'person',
  name: alice.name,
  scope: 'admin',
  from: '192.168.1.20',
  approvesAfter: 0,
}

export const modelsAt = (lab: LlmLab, change: Partial<LlmConfig> = {}): LlmConfig => ({
  agentBudget: {},
  claude: {
    apiKey: 'k',
    baseUrl: lab.claudeUrl,
    models: { routine: 'claude-haiku-5-5', complex: 'claude-sonnet-5-5' },
  },
  local: { url: lab.llamaUrl, loadMinutes: 5, firstMinutes: 20, pauseSeconds: 120 },
  budget: {},
  private: 'any',
  ...change,
})

type ConversationGiven = Given & { script?: LlmLabOptions; llmConfig?: Partial<LlmConfig> }

export const openConversation = async ({ script, llmConfig, ...given }: ConversationGiven = {}) => {
  const llm = await startLlmLab(script)
  // Claude would get the requests for a change, so it is left out if only the local model has a script.
  const connected = script?.llama && !script.claude ? { claude: undefined } : {}
  const jarvis = await openTestJarvis({
    models: modelsAt(llm, { ...connected, ...llmConfig }),
    ...given,
  })
  return Object.assign(jarvis, {
    llm,
    async shut() {
      await jarvis.close()
      await llm.close()
    },
  }) as ChatTestJarvis & { shut(): Promise<void> }
}

export const said = (turn: LiveTurn): string =>
  turn.steps
    .filter((s) => s.kind === 'say')
    .map((s) => s.text)
    .join('\n')
export const calls = (turn: LiveTurn) => turn.steps.filter((s) => s.kind === 'call')

/** Asks a question, and waits until the turn is over or paused. */
export const converse = async (
  jarvis: { chat: Chat },
  text: string,
  { caller = desk, conversation }: { caller?: Requester; conversation?: number } = {},
): Promise<LiveTurn> => {
  const { id } = jarvis.chat.ask({ text, caller, conversation, origin: 'web' })
  return settled(jarvis, id)
}

export const settled = async ({ chat }: { chat: Chat }, id: number): Promise<LiveTurn> => {
  const rests = () => !['queued', 'running'].includes(chat.turn(id)!.state)
  await until(rests)
  return chat.turn(id)!
}
