/** "Jellyfin is broken" and "Jellyfin works again" in the chat, which do what the buttons of its page do. */

import type { RuleRequest } from '../../lib/assistant/chat/chat.ts'
import type { IntentAnswer } from '../../lib/assistant/chat/intents/answer.ts'
import { type IntentContext, plainText } from '../../lib/assistant/chat/lookups/saying.ts'
import { toAppError } from '../../lib/base/errors.ts'
import { isOutage } from '../../lib/base/sentences/problem.ts'
import { paths } from '../../lib/base/urls.ts'
import { covers } from '../../lib/safety/accounts/auth.ts'
import { reportBroken } from '../applications/broken.ts'
import { isIncidentOf } from '../applications/history.ts'
import type { BeforeChat } from '../context.ts'
import { findNamedApplication } from './named-application.ts'

const REPORT =
  /^(.{1,140}?) (?:is (?:still )?(?:broken|not working)|(works again|is working again))[.!]*$/i

/** Returns undefined where the usual answer fits: for a known outage, and for a reader who may not operate. */
export const readBrokenOrder = (
  app: BeforeChat,
  message: string,
  world: IntentContext,
  { orderedBy: by }: RuleRequest,
): IntentAnswer | undefined => {
  const [, said, works] = REPORT.exec(message.trim()) ?? []
  if (!said || by?.kind !== 'person' || !covers(by.scope, 'operate')) return undefined
  const application = findNamedApplication(app, world, said)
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
