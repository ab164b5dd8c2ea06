/** What the owner has to do before a check can tell anything, above the rest of its page. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { CheckProposal } from '../../lib/cluster/checks/proposals.ts'
import { button } from '../components/button.ts'
import { glyph } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { storedPanel } from './form.ts'

const offerOf = ({ id, name, address, port }: CheckProposal, next: string): Html =>
  html`<form class="steps" method="post" action="${paths.checkProposals()}"><input type="hidden" name="next" value="${next}"><input type="hidden" name="id" value="${id}">
<span>${shown(name)} listens at <code>${shown(address)}</code>, port ${port}.</span>${button({ text: 'Add this check', label: `Add this check: ${shown(name)}`, kind: 'primary' })}</form>`

/** `proposals`: of its guest. `next`: the page to return to. */
export const advicePanel = (
  advice: string,
  proposals: readonly CheckProposal[],
  next: string,
): Html =>
  storedPanel(
    'advice',
    'What to do',
    html`<p class="warn">${glyph('attention')} ${shown(advice)}</p>${
      proposals.length > 0
        ? html`<p>Jarvis can ask the guest at its own address:</p>${proposals.map((one) => offerOf(one, next))}`
        : ''
    }`,
  )
