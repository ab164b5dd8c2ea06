import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { CheckProposal } from '../../lib/cluster/checks/proposals.ts'
import { button } from '../components/button.ts'
import { check } from '../components/field.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** `next`: the page to return to. */
export const proposalsForm = (proposals: readonly CheckProposal[], next: string): Html =>
  html`<form method="post" action="${paths.checkProposals()}"><input type="hidden" name="next" value="${next}"><p class="note">Jarvis tries each port and site, and chooses the check that tells the most. A check that it changes keeps its history and settings.</p>
<ul>${proposals.map(
    ({ id, name, guest, node, address, port, owner, improvement }, i) =>
      html`<li>${check({
        ...{ id: `proposal-${i}`, name: 'id', value: id, checked: true },
        label: shown(
          `${improvement ? `Change ${name} to ${improvement}` : name}: ${address}, port ${port}, ${node ? `${owner} on ${node}` : `${owner ? `${owner} in` : 'guest'} ${guest}`}`,
        ),
      })}</li>`,
  )}</ul><div class="steps">${button({ text: 'Add selected checks', kind: 'primary' })}</div></form>`
