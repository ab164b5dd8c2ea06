/** The page that explains signs, risk tiers and keys. */

import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { block } from '../account/block.ts'
import { type HeaderFact, head, type PageBody } from '../cluster/page-header.ts'
import { type Badge, tag, tierBadge } from '../components/badge.ts'
import { linkButton } from '../components/button.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import type { Html } from '../layout.ts'
import { manualContents } from './manual.ts'
import { helpStyles } from './palette.ts'

type Row = [sign: Html | string, meaning: Html | string]

const signs: Record<StateSign, HeaderFact> = {
  well: ['Up', 'Running, with no known problem.'],
  attention: ['Warning', 'Needs attention soon, or is paused.'],
  failed: ['Critical', 'Crashed, failed or needs attention now.'],
  off: ['Off', 'Stopped or switched off.'],
  old: ['Stale', 'The last reading is too old to rely on.'],
  unknown: ['Unknown', 'Jarvis cannot read its state.'],
  working: ['Working', 'An action or task is running.'],
  proven: ['Done', 'Finished successfully.'],
}

const tiers: Record<Badge, string> = {
  GREEN: 'Only reads, and runs at once.',
  LOW: 'Can be undone, or harms nothing.',
  MEDIUM: 'Interrupts a guest or cannot be undone, but keeps your data.',
  RED: 'May lose data or interrupt a node.',
  ASKS: 'Jarvis asks first, and its question says what is at stake.',
  BLACK: 'Forbidden. Jarvis refuses it for everybody.',
}

const marks: Row[] = [
  [
    tag({ text: 'protected', icon: 'lock' }),
    'Others depend on it, so interrupting it needs an approval.',
  ],
  ['Lit edge', 'The line on top of a panel shrinks when its next reading is late.'],
  ['Level 1 to 5', 'What Jarvis may do unasked: from only looking to repairing at night too.'],
  ['vm, ct', 'Virtual machine, container.'],
  ['STOP', 'Halts running actions and refuses new ones until a person releases it.'],
]

const keys: Row[] = [
  [html`<kbd>Ctrl+K</kbd>`, 'Finds pages, guests, nodes and actions. On a Mac also Cmd+K.'],
  [html`<kbd>/</kbd>`, 'Opens the message field.'],
  [html`<kbd>?</kbd>`, 'Lists the keys that open pages.'],
  [html`<kbd>Esc</kbd>`, 'Closes a menu or dialog.'],
]

const list = (rows: Row[]) =>
  html`<dl>${rows.map(([sign, meaning]) => html`<dt>${sign}</dt><dd>${meaning}</dd>`)}</dl>`

export const legendPage = (): PageBody => {
  const tour = linkButton({ text: 'Take the tour', kind: 'primary', href: paths.tour() })
  const signRows = Object.entries(signs).map(
    ([state, [name, meaning]]): Row => [html`${glyph(state as StateSign)} ${name}`, meaning],
  )
  const tierRows = Object.entries(tiers).map(
    ([tier, meaning]): Row => [tierBadge(tier as Badge), meaning],
  )
  return {
    isStill: true,
    title: 'Help',
    body: html`${helpStyles()}${head([{ text: 'Help' }], { title: 'Help', right: tour })}
<div class="help-topics">${block('help-manual', 'Manual', manualContents())}${block('help-signs', 'Signs', list(signRows))}${block('help-marks', 'Marks and words', list(marks))}
${block('help-tiers', 'Risk', list(tierRows))}${block('help-keys', 'Keys', list(keys))}</div>`,
  }
}
