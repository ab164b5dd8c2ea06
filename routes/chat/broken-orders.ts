/** "Jellyfin is broken" and "Jellyfin works again" in the chat, which do what the buttons of its page do. */

import type { RuleRequest } from '../../lib/assistant/chat/chat.ts'
import type { IntentAnswer } from '../../lib/assistant/chat/intents/answer.ts'
import { namesOf, normalise } from '../../lib/assistant/chat/intents/names.ts'
import { findServices } from '../../lib/assistant/chat/intents/service-targets.ts'
import { foldCase } from '../../lib/assistant/chat/intents/vocabulary.ts'
import {
  type IntentContext,
  type NamedService,
  plainText,
} from '../../lib/assistant/chat/lookups/saying.ts'
import { toAppError } from '../../lib/base/errors.ts'
import { isOutage } from '../../lib/base/sentences/problem.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { findByService } from '../../lib/cluster/applications/find.ts'
import { machineKey } from '../../lib/cluster/machine.ts'
import { covers } from '../../lib/safety/accounts/auth.ts'
import { reportBroken } from '../applications/broken.ts'
import { isIncidentOf } from '../applications/history.ts'
import type { BeforeChat } from '../context.ts'

const REPORT =
  /^(.{1,140}?) (?:is (?:still )?(?:broken|not working)|(works again|is working again))[.!]*$/i

/** Goes by the names of orders, and then by those of questions. A guest stands only for an application that it is named after. */
const findMeant = (world: IntentContext, said: string): NamedService[] => {
  const { snapshot, services = [] } = world
  const named = findServices(snapshot, services, foldCase(said))
  if (named.length > 0) return named
  const [names, words] = [namesOf(world), foldCase(said).split(' ')]
  const exact = names.exact(words)
  return (exact.length > 0 ? exact : names.similar(words)).flatMap((subject) => {
    if (subject.kind === 'service') return subject.service
    return services.filter(
      ({ guest, name }) =>
        subject.kind === 'guest' &&
        guest &&
        guestRef(guest) === guestRef(subject.guest) &&
        normalise(name).startsWith(normalise(said)),
    )
  })
}

const findApplication = (app: BeforeChat, world: IntentContext, said: string) => {
  const ids = findMeant(world, said).map(({ guest, node, owner }) => {
    const machine = guest ?? node
    return (
      machine && findByService(app.applications.of(machine.site, machineKey(machine)), owner)?.id
    )
  })
  const [application, other] = app.applications.list().filter(({ id }) => ids.includes(id))
  return other ? undefined : application
}

/** Returns undefined where the usual answer fits: for a known outage, and for a reader who may not operate. */
export const readBrokenOrder = (
  app: BeforeChat,
  message: string,
  world: IntentContext,
  { orderedBy: by }: RuleRequest,
): IntentAnswer | undefined => {
  const [, said, works] = REPORT.exec(message.trim()) ?? []
  if (!said || by?.kind !== 'person' || !covers(by.scope, 'operate')) return undefined
  const application = findApplication(app, world, said)
  if (!application) return undefined
  const open = app.incidents.findReported(application.id)
  const isKnown =
    application.state !== 'up' ||
    app.incidents.active().some((one) => isOutage(one) && isIncidentOf(application, one))
  if (!open && (works || isKnown)) return undefined
  const name = plainText(application.name)
  const perform: IntentAnswer['perform'] = () => {
    if (works) {
      app.incidents.reportWorking(application.id, by.name)
      return `I have noted that ${name} works again.`
    }
    try {
      const { id } = reportBroken(app, application, by.name).incident
      return {
        text: open
          ? `I have noted that ${name} is still broken. Incident ${id} has the next step.`
          : `I see no failure of ${name}, so I have opened incident ${id} on your word. It has the recent changes and the steps that may help.`,
        offers: [`Show incident ${id}`],
        links: [{ text: `Incident ${id}`, href: paths.incident(id) }],
      }
    } catch (error) {
      return plainText(toAppError(error).message)
    }
  }
  return { intent: 'order', text: '', tainted: false, call: { tool: 'report', args: {} }, perform }
}
