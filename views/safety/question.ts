/** The question that a person is asked after his or her own click: what happens, and what is at stake today. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import {
  type CardFacts,
  type Closed,
  callsOf,
  decisionFields,
  detailsOf,
  faultOf,
  newPlanOf,
  warningsOf,
  withStop,
} from '../components/approval-card.ts'
import type { Html } from '../layout.ts'
import { listingFigure } from './listings.ts'

/** `back`: the page of the click, to which Cancel returns. */
export type ConfirmationContext = { back: string; fault?: Closed['fault'] }

/** Without a summary, a plan has only the state that it expects, which would read as the present state. */
const describeEffect = ({ summary, expected, goes }: CardFacts): string => {
  if (summary !== expected) return summary
  return goes ? '' : `Expected result: ${summary}`
}

export const questionCard = (facts: CardFacts, { back, fault }: ConfirmationContext): Html => {
  const { id, risk, action, goes, why, showsWhy, isRaised, verb } = facts
  const because = isRaised ? why.replace('This needs approval', 'Jarvis asks') : ''
  const paragraphs = [describeEffect(facts), goes === 'Nothing' ? '' : goes, because].filter(
    Boolean,
  )
  const checked = facts.reason ? [facts.reason.replace(/\.$/, ''), ...facts.checked] : facts.checked
  const leading = facts.listings.filter((listing) => listing.why || listing.leads)
  const listings = facts.listings.filter(
    (listing) => !leading.includes(listing) && !listing.isDetail,
  )
  return html`<section class="approval question" id="approval" data-risk="${risk}" aria-labelledby="approval-action">
<header><strong class="name" id="approval-action">${action}?</strong></header>
${faultOf(fault)}${newPlanOf(facts)}${leading.map(listingFigure)}${paragraphs.map((text) => html`<p>${withStop(text)}</p>`)}${warningsOf(facts)}${facts.showsCalls ? html`<dl>${callsOf(facts)}</dl>` : ''}${listings.map(listingFigure)}
<form method="post" action="${paths.approvalApprove(id)}" autocomplete="off">${decisionFields(facts, fault?.typed)}<button class="btn armed" id="approval-verb">${verb}</button><button class="btn refuse"
  formaction="${paths.approvalDeny(id)}" name="next" value="${back}" formnovalidate>Cancel</button></form>
${detailsOf({ ...facts, showsWhy: showsWhy && isRaised, checked })}
</section>`
}
