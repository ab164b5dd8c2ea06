/** The button that helps most against a problem, where one click can help. */
import { html } from 'hono/html'
import { keyOf, parseKey } from '../../lib/base/keys.ts'
import { paths } from '../../lib/base/urls.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import type { ProblemKind } from '../../lib/problems/registry.ts'
import type { FindingButton } from '../../lib/problems/types.ts'
import { denyButton } from '../components/approval-card.ts'
import { type TierName, tierBadge } from '../components/badge.ts'
import { button, linkButton } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

type Remedy = { text: string; action: (ref: string) => string; isPage?: true | undefined }

const start: Remedy = { text: 'Start', action: (ref) => paths.guestAction(ref, 'start') }
const backUp: Remedy = { text: 'Back up now', action: (ref) => paths.guestAction(ref, 'backup') }
const wake: Remedy = { text: 'Wake', action: (ref) => paths.wakeNode(ref) }

const remedies: { [kind in ProblemKind]?: Remedy } = {
  'guest.crashed': start,
  'guest.stopped': start,
  'guest.locked': { text: 'Unlock', action: (ref) => paths.guestAction(ref, 'unlock') },
  'guest.no-backup': backUp,
  'guest.old-backup': backUp,
  'backup.test-failed': { text: 'Show backups', action: paths.guestBackups, isPage: true },
  'backup.test-not-run': { text: 'Test again', action: (ref) => paths.backupAction(ref, 'test') },
  'node.down': wake,
  'node.lost': wake,
}

/** The approval that the repair of an incident waits for. `action` is safe to show. */
export type AwaitedApproval = { id: number; tier: TierName; action: string }

/** `page`: where Deny returns to. */
export const approvalForm = (a: AwaitedApproval, page: string, mayAct: boolean): Html =>
  html`<form class="awaited" method="post" action="${paths.approvalOpen(a.id)}"><p>Approval required: <a href="${paths.approval(a.id)}">${a.action}</a> ${tierBadge(a.tier)}</p>${
    mayAct
      ? html`<div class="steps">${button({ text: 'Approve…', kind: 'primary' })}${denyButton(a.id, page)}</div>`
      : ''
  }</form>`

/** The page of the object that an incident is about. */
export const objectPage = (object: string): string | undefined => {
  const [kind, ...rest] = object.split('/')
  const ref = rest.join('/')
  if (kind === 'guest') return paths.guest(ref)
  if (kind === 'job') return paths.job(Number(ref))
  if (kind === 'check') return paths.services()
  if (kind === 'updates') return paths.updates()
  if (kind === 'backup-server') return paths.backupServers()
  if (kind === 'node') return paths.node(ref)
  return object === keyOf('storage', ref) ? paths.storage(ref) : undefined
}

type Problem = Pick<PresentProblem, 'kind' | 'object' | 'name' | 'severity' | 'state' | 'button'>

/** What a click would start for an incident: its runbook, or the button of its problem. */
export type OfferedRepair = FindingButton
export type RepairOffers = (incident: number, object: string) => OfferedRepair | undefined

const remedyOf = ({ text, path, isPage }: FindingButton): Remedy => ({
  text: shown(text),
  action: () => path,
  isPage,
})

/** A form with one button, or a link: to `page`, else to the page of the object if it has one. */
export const remedyFor = (
  { kind, object, name, severity, state, button: own }: Problem,
  page?: string,
  repair: OfferedRepair | undefined = own,
): Html | '' => {
  const offered = repair && remedyOf(repair)
  const remedy = offered?.isPage ? offered : (remedies[kind] ?? offered)
  // The same fix has failed. The page of the incident has what is left, such as a revert.
  if (remedy && !(page && state === 'escalated')) {
    const label = `${remedy.text}: ${shown(name)}`
    if (remedy.isPage)
      return linkButton({ text: remedy.text, label, href: remedy.action(parseKey(object).ref) })
    return html`<form method="post" action="${remedy.action(parseKey(object).ref)}">${button({ text: remedy.text, kind: severity === 'info' ? 'plain' : 'primary', label })}</form>`
  }
  if (kind === 'updates.security' || kind === 'updates.waiting')
    return linkButton({ text: 'Update…', label: `Update: ${shown(name)}`, href: paths.updates() })
  const href = page ?? objectPage(object)
  const text = `View ${page ? 'details' : parseKey(object).kind.replace('-', ' ')}`
  return href ? linkButton({ text, label: `${text}: ${shown(name)}`, href }) : ''
}
