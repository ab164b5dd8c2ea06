/** Answers without a model: slash commands, orders, and questions by topic and object. */

import type { RuleRequest, Rules } from '../../lib/assistant/chat/chat.ts'
import { createCommands } from '../../lib/assistant/chat/commands.ts'
import { createIntents } from '../../lib/assistant/chat/intents.ts'
import { listProjects } from '../../lib/assistant/chat/lookups/projects.ts'
import { asTable, type IntentContext } from '../../lib/assistant/chat/lookups/saying.ts'
import { addressOf } from '../../lib/assistant/chat/questions.ts'
import { minutes } from '../../lib/base/clock.ts'
import { lazy } from '../../lib/base/lazy.ts'
import { isOutage } from '../../lib/base/sentences/problem.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot, GuestState } from '../../lib/cluster/state/types.ts'
import type { Scope } from '../../lib/safety/accounts/auth.ts'
import { brief, briefText } from '../../views/cluster/brief.ts'
import { historyOf } from '../../views/panels/history.ts'
import { shownPanels } from '../../views/panels/index.ts'
import { readHistory } from '../cluster/history.ts'
import { extraOf } from '../cluster/panel-data.ts'
import type { BeforeChat } from '../context.ts'
import { listOffer } from '../incidents/steps.ts'
import { briefSafety } from '../safety/status.ts'
import { readBrokenOrder } from './broken-orders.ts'
import { buildCard } from './incident-card.ts'
import { describeApplications, listWorksOf } from './lookups/applications.ts'
import { describeService, describeServicesIn } from './lookups/checks.ts'
import { lookupsOf } from './lookups/index.ts'
import { recall } from './lookups/memory.ts'
import { ownOrderOf } from './own-orders.ts'
import { pagesOf } from './page-notes.ts'
import { insideOf, servicesOf } from './services.ts'

type RulesContext = BeforeChat

/** Panels with free text from Proxmox or other people. Reading them taints the conversation. */
const tainting: ReadonlySet<string> = new Set(['tasks', 'memory'])

const MOST_EVENTS = 1000
const NO_CHANNEL = 'I cannot send it, because no channel takes summaries. Add a mail channel first.'
const ALERTS_PAGE = { text: 'Settings, Alerts', href: paths.alerts() }

export const createRules = (app: RulesContext): Rules => {
  const { cluster, clock, config, memory } = app
  const intents = lazy(() => createIntents(lookupsOf(app), pagesOf(config.mode)))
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
  const world = ({ reader, earlier, orderedBy = reader.caller }: RuleRequest): IntentContext => ({
    reader,
    earlier,
    services: servicesOf(app),
    describeService: (asked, service) => describeService(app, asked, service),
    describeServicesIn: (asked, guest) => describeServicesIn(app, asked, guest),
    describeApplications: (scope) => describeApplications(app, scope),
    listWorks: (service) => listWorksOf(app, service),
    requesterOf({ upid, start }) {
      const action = app.tools.since(start - minutes(10)).find((one) => one.upid === upid)
      return action && `${action.askedBy ?? action.who} through Jarvis`
    },
    listProjects: (risk) => listProjects(app.projects, clock.now(), risk),
    snapshot: withoutCopies(app),
    thresholds: app.incidents.thresholds.of,
    problems: app.incidents.problems(),
    listLeftAlone: () =>
      app.incidents
        .active()
        .filter((one) => isOutage(one) && one.isLeftAlone)
        .map(({ id, name, says }) => ({ incident: id, name, says })),
    stepsOf(id) {
      const incident = app.incidents.find(id)
      return incident && orderedBy.scope !== 'view' ? listOffer(app, incident).steps : []
    },
    cardOf: (problem) => buildCard(app, problem, reader.caller),
    fileSystemsOf: (guest) => insideOf(app, guest)?.fileSystems,
    address: addressOf(app.auth.accounts, reader.caller),
    events: (wanted) =>
      historyOf(
        readHistory(app, {
          ...wanted,
          limit: MOST_EVENTS,
          openOnly: reader.caller.scope === 'view',
        }),
      ).map(({ at, text, events }) => ({ at, text, subject: events.at(-1)?.subject ?? '' })),
    addressOf: ({ site, vmid }) => app.sites.find(site)?.guestAddresses.of(vmid),
    timeZone: config.timeZone,
    environments: () => environmentChoice(app),
  })
  const namesOnly = (): IntentContext => ({
    snapshot: cluster.snapshot(),
    thresholds: app.incidents.thresholds.of,
    timeZone: config.timeZone,
  })
  return {
    answer(question, request) {
      const command = commandsFor(request.reader.caller.scope).run(question)
      if (!command) {
        const now = world(request)
        const report = readBrokenOrder(app, question, now, request)
        if (report) return report
        const answer =
          intents().order(question, now) ??
          recall(memory, question, request.reader) ??
          intents().answer(question, now)
        return answer?.call ? { ...answer, perform: ownOrderOf(app, answer.call) } : answer
      }
      const isWanted = app.alerts.channels().some(({ topics }) => topics.includes('session'))
      if (command.command === 'summary' && !isWanted)
        return { intent: 'summary', text: NO_CHANNEL, tainted: false, page: ALERTS_PAGE }
      const { form, text } = command
      const shown = form === 'table' ? asTable(text) : text
      return { intent: command.command, text: shown, tainted: tainting.has(command.command) }
    },
    isRunning: (id) => servicesOf(app).some((one) => one.applicationId === id && one.isRunning),
    asksForNoChange: (message) => intents().asksForNoChange(message, namesOnly()),
    asksForChange: (message) => intents().asksForChange(message, namesOnly()),
    suggest: (question, request) => intents().suggest(question, world(request)),
  }
}

/** The copy in a restore test has the name of its original. */
const withoutCopies = ({ cluster, records }: RulesContext): ClusterSnapshot => {
  const snapshot = cluster.snapshot()
  const isOwn = ({ site, vmid }: Pick<GuestState, 'site' | 'vmid'>) =>
    !records.copies.has(site, vmid)
  return {
    ...snapshot,
    guests: snapshot.guests.filter(isOwn),
    backups: snapshot.backups.filter(isOwn),
  }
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
