/** The button that helps most against a problem, where one click can help. */

import { html } from 'hono/html'
import type { Risk } from '../../lib/base/display-names.ts'
import { keyOf, parseKey } from '../../lib/base/keys.ts'
import { paths } from '../../lib/base/urls.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import type { FindingButton } from '../../lib/incidents/problems/types.ts'
import { decisionButtons, nameApprovers } from '../components/approval-card.ts'
import { tierBadge } from '../components/badge.ts'
import { button, linkButton } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** The approval that the repair of an incident waits for. `action` is safe to show. */
export type AwaitedApproval = { id: number; risk: Risk; action: string; isForAdmins: boolean }

/** `page`: where Deny returns to. */
export const approvalForm = (a: AwaitedApproval, page: string, mayAct: boolean): Html =>
  html`<form class="awaited" method="post" action="${paths.approvalOpen(a.id)}"><p>Approval required: <a href="${paths.approval(a.id)}">${a.action}</a> ${tierBadge(a.risk)}</p>${
    mayAct
      ? html`<div class="steps">${decisionButtons(a, page)}</div>`
      : html`<p class="note">${nameApprovers(a.isForAdmins)}</p>`
  }</form>`

/** The page of the object that an incident is about. */
export const objectPage = (object: string): string | undefined => {
  const [kind, ...rest] = object.split('/')
  const ref = rest.join('/')
  if (kind === 'guest') return paths.guest(ref)
  if (kind === 'environment') return paths.environment(ref)
  if (kind === 'job') return paths.job(Number(ref))
  if (kind === 'check') return paths.services()
  if (kind === 'updates') return paths.updates()
  if (kind === 'backup-server') return paths.backupServerPanels()
  if (kind === 'node') return paths.node(ref)
  return object === keyOf('storage', ref) ? paths.storage(ref) : undefined
}

type Problem = Pick<PresentProblem, 'object' | 'name' | 'severity'>

/** The button of the next step of an incident. */
export type OfferedRepair = FindingButton
export type RepairOffers = (incident: number, object: string) => OfferedRepair | undefined

export const stepButton = (
  { name, severity }: Omit<Problem, 'object'>,
  offered: OfferedRepair,
  isMain = severity !== 'info',
): Html => {
  const text = shown(offered.text)
  const label = `${text}: ${shown(name)}`
  const kind = isMain && (!offered.isPage || offered.isRepair) ? 'primary' : 'plain'
  if (offered.isPage) return linkButton({ text, kind, label, href: offered.path })
  return html`<form method="post" action="${offered.path}">${button({ text, kind, label, asks: true })}</form>`
}

/** The button of the next step, or else a link: to `page`, else to the page of the object if it has one. */
export const remedyFor = (
  problem: Problem,
  page: string | undefined,
  offered: OfferedRepair | undefined,
): Html | '' => {
  if (offered) return stepButton(problem, offered)
  const { object, name } = problem
  const href = page ?? objectPage(object)
  const text = `View ${page ? 'details' : parseKey(object).kind.replace('-', ' ')}`
  return href ? linkButton({ text, label: `${text}: ${shown(name)}`, href }) : ''
}
