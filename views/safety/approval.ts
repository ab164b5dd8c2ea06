/** The page of an approval: its card, its outcome, and requests of the same card. */

import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { Approval } from '../../lib/safety/approvals.ts'
import { graphAssets } from '../cluster/graphs.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { sideBySide } from '../cluster/panel-page.ts'
import { whenOf } from '../cluster/time-range.ts'
import {
  type Arming,
  armedCard,
  type CardFacts,
  type Closed,
  cardLines,
  closedCard,
  overCard,
} from '../components/approval-card.ts'
import { linkButton } from '../components/button.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { waitingJson } from '../panels/approvals.ts'
import type { PendingApproval } from '../panels/types.ts'
import { type ApprovalEvidence, evidencePanels } from './approval-evidence.ts'
import { listingFigure, shownListing } from './listings.ts'
import { questionCard } from './question.ts'

/** The outcome of a request. */
export type ApprovalOutcome = {
  /** `running` = the action is running. */
  is: 'running' | 'done' | 'warnings' | 'failed' | 'refused' | 'gone'
  /** It replaces the usual heading of the page. */
  title?: string
  /** It replaces the usual sign of `is`. */
  sign?: StateSign
  text: string
  next?: string | undefined
  /** The page of the target. */
  link?: { href: string; text: string } | undefined
  /** The environment that the action has built or changed. */
  environment?: string | undefined
  action?: number | undefined
  /** What the command has printed. Only its requester sees that. */
  output?: string | undefined
  /** The request with the new plan. */
  replacedBy?: number | undefined
}

export type ApprovalPage = {
  now: number
  timeZone: string
  facts: CardFacts
  waiting: PendingApproval
  state: Approval['state']
  rule: string
  until: string
  may: boolean
  mayDeny?: boolean
  incident?: number | undefined
  /** Set when the request is decided. */
  outcome?: ApprovalOutcome | undefined
  ended?: { by: string | undefined; at: number | undefined } | undefined
  evidence?: ApprovalEvidence | undefined
  arming?: Arming | undefined
  fault?: Closed['fault']
  /** Set if the reader has asked for this and may approve it: the page of his or her click. */
  back?: string | undefined
  /** Other pending requests of the same card. */
  others: { id: number; action: string; may: boolean }[]
}

/** Seconds after which a page without JavaScript reloads while the action runs. */
const LOOK_AGAIN_S = 3

export const approvalPage = (m: ApprovalPage): PageBody => {
  const { facts: f, arming, evidence } = m
  const toIncident = m.incident
    ? html`<p>${linkButton({ text: 'View incident', href: paths.incident(m.incident) })}</p>`
    : ''
  const card = html`<div class="decide"${m.incident ? html` data-asks` : ''}>${cardOf(m)}${toIncident}${othersOf(m)}</div>`
  return {
    title: f.action,
    assets: [...(evidence ? graphAssets : []), 'approval-pages.css', 'question.css'],
    onward: arming
      ? { seconds: Math.ceil((arming.until - m.now) / 1000) + 1, href: paths.approval(f.id) }
      : m.outcome?.is === 'running'
        ? { seconds: LOOK_AGAIN_S, href: paths.approval(f.id) }
        : undefined,
    body: html`${head([{ text: 'Approvals', href: paths.approvals() }, { text: String(f.id) }], { title: titleOf(m) })}
${evidence ? sideBySide([card, evidencePanels(evidence, m)]) : card}`,
  }
}

const titles: Record<ApprovalOutcome['is'], string> = {
  running: 'Running',
  done: 'Done',
  warnings: 'Done with warnings',
  failed: 'Failed',
  refused: 'Denied',
  gone: 'Closed',
}

const titleOf = ({ outcome, back }: ApprovalPage) => {
  if (outcome) return outcome.title ?? titles[outcome.is]
  return back ? 'Please confirm' : 'Approval required'
}

const cardOf = (m: ApprovalPage): Html => {
  if (m.arming) return armedCard(m.facts, m.arming)
  if (m.outcome) return overCard(m.facts, outcomeOf(m, m.outcome), m.fault)
  return m.back ? questionCard(m.facts, { back: m.back, fault: m.fault }) : closedCard(m.facts, m)
}

const signs: Record<ApprovalOutcome['is'], StateSign> = {
  running: 'working',
  done: 'proven',
  warnings: 'attention',
  failed: 'failed',
  refused: 'off',
  gone: 'off',
}

const outcomeOf = (m: ApprovalPage, o: ApprovalOutcome): Html =>
  html`<div class="outcome" role="status">${glyph(o.sign ?? signs[o.is])}<p><strong>${o.text}</strong>${
    m.ended?.by ? html` <span class="note">${decidedBy(m)}</span>` : ''
  }${o.next ? html` ${o.next}` : ''}${o.link ? html` <a href="${o.link.href}">${o.link.text}</a>` : ''}${o.environment ? html` <a href="${paths.environment(o.environment)}">View environment</a>` : ''}</p></div>${o.output ? listingFigure(shownListing({ title: 'Output', lines: o.output.split('\n') })) : ''}`

const decidedBy = ({ ended, ...m }: ApprovalPage) =>
  `Decided by ${shown(ended?.by)}${ended?.at === undefined ? '' : ` at ${whenOf(ended.at, m)}`}.`

/** There is no "approve all": each request is opened, read and confirmed. */
const othersOf = ({ others }: ApprovalPage): Html | '' =>
  others.length === 0
    ? ''
    : html`<section class="others"><h2>Requested together with</h2><ul>${others.map(
        (o) =>
          html`<li><a href="${paths.approval(o.id)}">${o.action}</a> ${
            o.may
              ? html`<form method="post"
  action="${paths.approvalOpen(o.id)}"><button class="btn">Review<span class="unseen">: ${o.action}</span></button></form>`
              : ''
          }</li>`,
      )}</ul></section>`

export const approvalText = (m: ApprovalPage): string =>
  [
    ...cardLines(m.facts),
    m.outcome
      ? `${m.outcome.text}${m.ended?.by ? ` ${decidedBy(m)}` : ''}${m.outcome.next ? ` ${m.outcome.next}` : ''}`
      : `Expires ${m.until}. To approve it: jarvis approvals approve ${m.facts.id}`,
    ...(m.outcome?.output?.split('\n') ?? []),
    ...m.others.map((o) => `Requested together with ${o.id}: ${o.action}`),
  ].join('\n')

/** Never contains the nonce: a script can read a request, not approve it. */
export const approvalJson = (m: ApprovalPage) => {
  const { facts: f, outcome, ended } = m
  return {
    ...waitingJson(m.waiting),
    state: m.state,
    rule: m.rule,
    why: f.why,
    goes: f.goes || (f.expected ?? 'Unknown'),
    stays: f.stays,
    warnings: f.warnings,
    checked: f.checked,
    calls: f.calls,
    listings: f.listings.map(({ title, lines, why }) => ({ title, lines, why: why ?? null })),
    expected: f.expected ?? null,
    undo: f.undo ?? null,
    typed: f.typed ?? null,
    reason: f.reason ?? null,
    outcome: outcome ? { is: outcome.is, text: outcome.text } : null,
    decided: ended?.at === undefined ? null : { by: ended.by ?? null, at: iso(ended.at) },
    became:
      outcome?.action === undefined
        ? null
        : { id: outcome.action, url: paths.action(outcome.action) },
    replacedBy:
      outcome?.replacedBy === undefined
        ? null
        : { id: outcome.replacedBy, url: paths.approval(outcome.replacedBy) },
    together: m.others.map((o) => o.id),
  }
}
