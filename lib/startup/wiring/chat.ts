import { type ChatOptions, createChat } from '../../assistant/chat/chat.ts'
import { createSessions } from '../../assistant/chat/sessions.ts'
import type { OnStop } from '../../base/cleanup.ts'
import type { Needs } from './services.ts'

type ForChat = Needs<'config' | 'db' | 'clock' | 'log' | 'bus' | 'schedule' | 'auditLog' | 'auth'> &
  Needs<
    'rights' | 'cluster' | 'incidents' | 'stop' | 'safety' | 'llm' | 'memory' | 'tools' | 'jobs'
  >

export const openChat = (
  needs: ForChat,
  rules: ChatOptions['rules'],
  onStop: OnStop,
): Needs<'chat' | 'sessions'> => {
  const { config, db, clock, log, bus, schedule, auditLog, auth } = needs
  const { rights, cluster, incidents, stop, safety, llm, memory, tools } = needs
  const chat = createChat({
    ...{ db, clock, log, bus, auditLog, auth, rights, stop, safety, llm, memory, rules },
    executor: tools,
    jobs: needs.jobs,
    timeZone: config.timeZone,
    snapshot: () => cluster.snapshot(),
    problems: () => incidents.problems(),
  })
  onStop(() => chat.close())
  schedule.at('chat: delete conversations of other programs', '27 4 * * *', () => chat.sweep())
  return { chat, sessions: createSessions({ db, clock }) }
}
