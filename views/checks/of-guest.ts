/** The checks of one guest, on its page. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { Proposal } from '../../lib/checks/proposals.ts'
import { pairs } from '../cluster/page-header.ts'
import { glyph } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { storedPanel } from './form.ts'
import { proposalsForm } from './proposals.ts'
import { type JudgedCheck, nameProtocol, signs, statusText } from './state.ts'

/** `proposals` is undefined for those who may not add checks. */
export const checksPanel = (
  guest: string,
  checks: readonly JudgedCheck[] = [],
  proposals?: readonly Proposal[],
): Html | '' =>
  checks.length === 0 && !proposals
    ? ''
    : storedPanel(
        'checks',
        'Service checks',
        html`${checks.length > 0 ? listOf(checks) : ''}${proposals?.length ? proposalsForm(proposals, paths.guest(guest)) : ''}${
          proposals
            ? html`<p class="add-check"><a href="${paths.newCheck({ guest })}">Add a check by its address</a></p>`
            : ''
        }`,
      )

const listOf = (checks: readonly JudgedCheck[]): Html =>
  pairs(
    checks.map((one) => [
      shown(one.check.name),
      html`${glyph(signs[one.is])} <a href="${paths.check(one.check.name)}">${statusText(one)}</a> <span class="note">${nameProtocol(one.check)}</span>`,
    ]),
  )
