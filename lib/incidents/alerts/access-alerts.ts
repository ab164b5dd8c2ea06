/** What people hear of approvals and logins. */

import { actionName } from '../../base/action-names.ts'
import { minutes } from '../../base/clock.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import { QUESTION_MS } from '../../base/limits.ts'
import { UPDATE_SCHEDULE } from '../../base/requester.ts'
import { harmless } from '../../base/sanitize.ts'
import { paths } from '../../base/urls.ts'
import { type IncidentAlertsOptions, PAIRING_MS } from './incident-alerts.ts'
import type { Outbox } from './outbox.ts'

type Options = Pick<IncidentAlertsOptions, 'queue' | 'link'> & {
  bus: Pick<Bus<Events>, 'on'>
  outbox: Pick<Outbox, 'cancelApproval'>
  /** Called with each request of Jarvis itself, which may belong to an incident. */
  onOwnRequest(approval: number, action: string): void
}

/** A person who clicked has the card on the screen. If the card stays open, somebody else may have to decide. */
const OWN_REQUEST_MS = minutes(2)

/** Returns the functions that stop listening. */
export const listenForAccess = (options: Options): (() => void)[] => {
  const { bus, outbox, queue, link } = options
  /** Somebody who has the password could add a way in, or remove the second factor. */
  const tellFactor = (change: string) => (e: Events['factor.added']) => {
    queue({
      topic: 'login',
      severity: 'warn',
      subject: `Login of ${harmless(e.account)}: ${harmless(e.factor)} ${change}`,
      text: `By ${harmless(e.by)}. If that was nobody you know, change the password and review the login methods.`,
      url: link(paths.loginSettings()),
    })
  }

  /** It waits for a decision like an approval, and silence accepts it. */
  const tellUnconfirmed = ({ name, isConfirmed }: Events['account.password']) => {
    if (isConfirmed) return
    queue({
      topic: 'approval',
      severity: 'warn',
      subject: `A new login of ${harmless(name)} waits for a confirmation`,
      text: 'It was made without the password of an account. Unless you refuse it, it can approve requests in 24 hours.',
      url: link(paths.users()),
    })
  }

  return [
    bus.on('approval.requested', (request) => {
      const { id, label, tool, by, isByPerson, isQuestion, holdsUpJob, replaces } = request
      // A forgotten question would otherwise keep Jarvis from other repairs of its incident for a day, in silence.
      if (isQuestion && !holdsUpJob) return
      // Its own message has the link, and wakes nobody.
      if (by === UPDATE_SCHEDULE && !isByPerson) return
      const action = harmless(actionName({ tool, label }))
      const isOwn = by === 'Jarvis' && !isByPerson
      // A new plan is usually made because a person is looking at the request.
      const isSeen = isByPerson || replaces !== undefined
      const usualDelay = isSeen ? OWN_REQUEST_MS : isOwn ? PAIRING_MS : 0
      queue(
        {
          topic: 'approval',
          severity: 'warn',
          subject: tool === 'claude_answer' ? claudeRequest(label) : `Approval required: ${action}`,
          text: `Requested by ${harmless(by)}. Open the link to approve or deny it.`,
          url: link(paths.approval(id)),
        },
        { delay: isQuestion ? QUESTION_MS : usualDelay },
      )
      if (isOwn && !isSeen) options.onOwnRequest(id, action)
    }),
    bus.on('approval.ended', ({ id }) => outbox.cancelApproval(link(paths.approval(id)) ?? '')),
    // A confirmed approval ends only after the wait for its action, which Jarvis may not live to see.
    bus.on('action.started', ({ approval }) => {
      if (approval) outbox.cancelApproval(link(paths.approval(approval)) ?? '')
    }),
    bus.on('account.created', tellUnconfirmed),
    bus.on('account.password', tellUnconfirmed),
    bus.on('session.opened', ({ account, from }) => {
      queue({
        topic: 'login',
        severity: 'info',
        subject: `${harmless(account)} logged in`,
        text: `From ${harmless(from)}. If that was nobody you know, end the session and change the password.`,
        url: link(paths.settings()),
      })
    }),
    bus.on('factor.added', tellFactor('new')),
    bus.on('factor.removed', tellFactor('removed')),
  ]
}

const FILE_VERBS = new Map([
  ['Edit', 'edit'],
  ['MultiEdit', 'edit'],
  ['Write', 'write'],
  ['Read', 'read'],
])

/** `label`: the tool and its input, which may be cut off. A command may hold a secret, so it stays out. */
const claudeRequest = (label: string): string => {
  const [tool = ''] = label.split(' ')
  const verb = FILE_VERBS.get(tool)
  const file = /"file_path":"([^"]+)"/.exec(label)?.[1]
  if (verb) return `Claude wants to ${verb} ${harmless(file ?? 'a file', 80)}`
  return `Claude wants to ${tool === 'Bash' ? 'run a command' : `use ${harmless(tool, 40)}`}`
}
