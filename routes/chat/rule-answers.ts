/** Answers without a model: slash commands, and messages whose every word the rules understand. */

import type { Scope } from '../../lib/auth/auth.ts'
import { hours } from '../../lib/base/clock.ts'
import type { Rules } from '../../lib/chat/chat.ts'
import { createCommands } from '../../lib/chat/commands.ts'
import { listProjects } from '../../lib/chat/intents/projects.ts'
import { plainText, type Topic } from '../../lib/chat/intents/saying.ts'
import { createIntents } from '../../lib/chat/intents.ts'
import type { Risk } from '../../lib/projects/types.ts'
import { levels } from '../../lib/safety/levels.ts'
import { brief, briefText } from '../../views/cluster/brief.ts'
import { whenOf } from '../../views/cluster/time-range.ts'
import { wordsOf } from '../../views/panels/event-sentences.ts'
import { shownPanels } from '../../views/panels/index.ts'
import { extraOf } from '../cluster/panel-data.ts'
import type { RouteServices } from '../context.ts'
import { briefSafety } from '../safety/status.ts'

type RulesContext = Omit<RouteServices, 'chat' | 'sessions'>

/** Panels with free text from Proxmox or other people. Reading them taints the conversation. */
const tainting: ReadonlySet<string> = new Set(['tasks', 'memory'])

const MOST_EVENTS = 1000
const EVENTS_BACK_MS = hours(24)

export const createRules = (app: RulesContext): Rules => {
  const { cluster, clock, config, events, memory } = app
  const intents = createIntents()
  const panel = (scope: Scope, name: keyof typeof shownPanels, q = '') => {
    const extra = { ...extraOf(app, name === 'events', { scope }), asked: { q, sort: '' } }
    return shownPanels[name].text(cluster.snapshot(), extra)
  }
  const commandsFor = (scope: Scope) =>
    createCommands({
      panelText(name, asked) {
        if (name === 'status') return statusText(app)
        if (name === 'guest') return guestText(panel(scope, 'guests'), asked)
        if (name === 'memory') return scope === 'view' ? undefined : memoryText(memory, asked)
        return panel(scope, name, asked)
      },
    })
  const recent = (scope: Scope) =>
    events
      .query({
        since: clock.now() - EVENTS_BACK_MS,
        limit: MOST_EVENTS,
        openOnly: scope === 'view',
      })
      .map(({ at, kind, payload }) => ({ at, text: wordsOf(kind, payload) }))

  const describe = (topic: Topic, scope: Scope) => {
    if (topic === 'stop') return `STOP is ${app.stop.state().pressed ? 'pressed' : 'not pressed'}.`
    if (topic === 'approvals' && scope === 'view') return undefined
    if (topic === 'repairs') return repairsText(app)
    if (topic !== 'level') return asTable(panel(scope, topic))
    const { level } = app.safety.settings.get()
    return `Level ${level} of 5. ${levels[level].meaning}`
  }
  const world = (scope: Scope) => ({
    describe: (topic: Topic) => describe(topic, scope),
    listProjects: (risk?: Risk) => listProjects(app.projects, clock.now(), risk),
    snapshot: cluster.snapshot(),
    problems: app.incidents.problems(),
    events: recent(scope),
    timeZone: config.timeZone,
    environments: () => environmentChoice(app),
  })
  const answerByWords = (message: string, scope: Scope) => {
    const now = world(scope)
    return intents.order(message, now) ?? intents.answer(message, now)
  }
  return {
    answer(question, scope) {
      const command = commandsFor(scope).run(question)
      if (!command) return answerByWords(question, scope)
      const { form, text } = command
      const shown = form === 'table' ? asTable(text) : text
      return { intent: command.command, text: shown, tainted: tainting.has(command.command) }
    },
    suggest: (question) => intents.suggest(question, world('view')),
  }
}

const asTable = (text: string) => `\`\`\`\n${text.replaceAll('```', "'''")}\n\`\`\``

const repairsText = ({ jobs, clock, config }: RulesContext): string => {
  const last = jobs.list({ kind: 'runbook', limit: 10 })
  if (last.length === 0) return 'I have not repaired anything yet.'
  const moment = { now: clock.now(), timeZone: config.timeZone }
  const lines = last.map(
    (job) => `- ${whenOf(job.startedAt, moment)}, ${job.state}. ${plainText(job.title)}`,
  )
  return ['My last repairs:', '', ...lines].join('\n')
}

const environmentChoice = ({ environments, environmentFiles }: RulesContext) =>
  environments && {
    files: environmentFiles
      .list()
      .flatMap(({ name, isAbstract, environment }) =>
        environment && !isAbstract ? [{ name, template: environment.platform.template }] : [],
      ),
    taken: environments.list().map((environment) => environment.name),
  }

const memoryText = (memory: RulesContext['memory'], asked: string): string => {
  const found = memory.search(asked, 10)
  return found.length > 0 ? memory.asMarkdown(found) : 'Nothing that I remember is about that.\n'
}

const statusText = (app: RulesContext): string => {
  const { cluster, config, version } = app
  return briefText(
    brief({
      snapshot: cluster.snapshot(),
      mode: config.mode,
      version,
      pid: process.pid,
      upSeconds: 0,
      problems: app.incidents.problems(),
      safety: briefSafety(app),
    }),
  )
}

/** The header of the table and the row of the guest. */
const guestText = (table: string, asked: string): string | undefined => {
  const lines = table.split('\n')
  const wanted = asked.trim().toLowerCase()
  const row = lines.find((line) => line.toLowerCase().split(/\s+/).includes(wanted))
  return row && [lines.find((line) => /\bID\b/i.test(line)) ?? '', row].join('\n')
}
