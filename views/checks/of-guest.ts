/** The checks of one guest, on its page. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { pairs } from '../cluster/page-header.ts'
import { glyph } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { storedPanel } from './form.ts'
import { type JudgedCheck, signs, statusText } from './state.ts'

export const checksPanel = (checks: readonly JudgedCheck[] = []): Html | '' =>
  checks.length === 0
    ? ''
    : storedPanel(
        'checks',
        'Service checks',
        pairs(
          checks.map((one) => [
            shown(one.check.name),
            html`${glyph(signs[one.is])} <a href="${paths.check(one.check.name)}">${statusText(one)}</a>`,
          ]),
        ),
      )
