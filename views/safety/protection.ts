/** The protected objects: the dependency graph, the reasons for each, and the operator's marks. */

import { html } from 'hono/html'
import { count } from '../../lib/base/format.ts'
import { isKeyOf } from '../../lib/base/keys.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Edge, ProtectedObject, ProtectionSource } from '../../lib/safety/dependencies.ts'
import { block } from '../account/block.ts'
import { type SettingsPart, settingsPart } from '../account/parts.ts'
import { button } from '../components/button.ts'
import { field } from '../components/field.ts'
import { glyph } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { protectionGraph, type Thing } from './protection-graph.ts'

export type ProtectionPage = {
  now: number
  /** The viewer may change it: people may, tokens may not. */
  may: boolean
  /** Undefined = cannot be known now, and `unknown` says why. */
  known?:
    | {
        protectedObjects: readonly ProtectedRow[]
        edges: readonly Edge[]
        labels: ReadonlyMap<string, string>
      }
    | undefined
  unknown?: string | undefined
  /** Where Jarvis runs, as a sentence. */
  self: { sentence: string; isKnown: boolean }
  marked: Readonly<Record<string, string>>
  unmarked: readonly string[]
}

/** `fixed`: why the operator cannot take the protection away; undefined = possible. */
export type ProtectedRow = ProtectedObject & { fixed: string | undefined }

export const sourceWords: Record<ProtectionSource, string> = {
  self: 'Jarvis runs on it',
  role: 'the configuration',
  ha: 'high availability',
  name: 'its name',
  tag: 'its tag',
  votes: 'the votes',
  mark: 'marked by hand',
}

export const protectionPage = (m: ProtectionPage): SettingsPart =>
  settingsPart(
    'protection',
    {},
    html`${m.known ? graphPanel(m, m.known) : unknownBlock(m)}
<div class="columns aside">
<div>${m.known ? tableBlock(m, m.known.protectedObjects) : marksBlock(m)}</div>
<div>${m.may ? markBlock() : ''}${m.unmarked.length > 0 ? unmarkedBlock(m) : ''}</div>
</div>`,
  )

const unknownBlock = (m: ProtectionPage) =>
  block(
    'unknown',
    'Dependencies unknown',
    html`<p>${glyph('unknown')} The dependencies are not known now: ${shown(m.unknown)} Until they are, every change needs approval.</p>`,
  )

type Known = NonNullable<ProtectionPage['known']>

/** Guests in the drawing; the table has all. */
const MOST_DRAWN = 24

const graphPanel = (m: ProtectionPage, known: Known) => {
  const { things, left } = thingsOf(known)
  const vital = known.protectedObjects.filter((s) => s.vital).length
  return panel({
    id: 'protection',
    title: 'Dependencies',
    state: 'fresh',
    at: m.now,
    now: m.now,
    limit: Number.POSITIVE_INFINITY,
    count: `${known.protectedObjects.length} protected, ${vital} needed by Jarvis`,
    body: html`<p class="note">${m.self.isKnown ? '' : glyph('attention')} ${m.self.sentence}</p>
${protectionGraph({
  things,
  ties: known.edges,
  label: `${m.self.sentence} ${count(known.protectedObjects.length, 'object')} protected; the table below lists them with the reasons.`,
})}
<p class="note">Cut corners: Jarvis depends on it. Double frame: protected. Thin line:
not protected.${left > 0 ? ` ${count(left, 'guest')} more in the table only.` : ''}</p>`,
  })
}

/** Jarvis, the protected objects, and what they depend on. */
const thingsOf = ({
  protectedObjects,
  edges,
  labels,
}: Known): { things: Thing[]; left: number } => {
  const isGuest = (key: string) => isKeyOf('guest', key)
  const guests = protectedObjects
    .filter((s) => isGuest(s.key))
    .toSorted((a, b) => Number(b.vital) - Number(a.vital))
  const drawn = [...guests.slice(0, MOST_DRAWN), ...protectedObjects.filter((s) => !isGuest(s.key))]
  const keys = new Set(drawn.map((s) => s.key))
  const carrying = edges.flatMap(({ from, to }) => (keys.has(from) && !keys.has(to) ? [to] : []))
  return {
    left: guests.length - Math.min(guests.length, MOST_DRAWN),
    things: [
      { key: 'jarvis', label: 'Jarvis', vital: false },
      ...drawn.map((s) => ({
        key: s.key,
        label: s.label,
        vital: s.vital,
        reason: s.vital ? sourceWords.self : briefly(s),
      })),
      ...[...new Set(carrying)].map((key) => ({
        key,
        label: labels.get(key) ?? key,
        vital: false,
      })),
    ],
  }
}

/** `its name, 1 more` */
const briefly = ({ sources }: ProtectedObject) => {
  const [first, ...others] = [...new Set(sources)]
  return `${sourceWords[first!]}${others.length > 0 ? `, ${others.length} more` : ''}`
}

/** The page of an object; undefined = none. */
export const hrefOf = (key: string): string | undefined => {
  const [kind, id = ''] = [key.slice(0, key.indexOf('/')), key.slice(key.indexOf('/') + 1)]
  if (kind === 'guest') return paths.guest(id)
  return kind === 'node' ? paths.node(id) : undefined
}

const linked = (key: string, label: string) => {
  const href = hrefOf(key)
  return href ? html`<a href="${href}">${shown(label)}</a>` : html`${shown(label)}`
}

const tableBlock = (m: ProtectionPage, protectedObjects: readonly ProtectedRow[]): Html =>
  block(
    'protected-objects',
    'Protected objects',
    protectedObjects.length === 0
      ? html`<p class="empty">No protected objects.</p>`
      : html`<table class="plain long">
<thead><tr><th scope="col">Object</th><th scope="col">Reason</th><th scope="col">Source</th><th scope="col" class="right">Unmark</th></tr></thead>
<tbody>
${protectedObjects.map((s) => protectedRow(m, s))}</tbody>
</table>`,
  )

const protectedRow = (m: ProtectionPage, s: ProtectedRow) =>
  html`<tr id="protected-${s.key.replace(/[^A-Za-z0-9-]/g, '-')}"><th scope="row"><span
  class="kind">${s.key.slice(0, s.key.indexOf('/'))}</span> ${linked(s.key, s.label)}${s.vital ? html` <span class="tag">vital</span>` : ''}</th>
<td class="what"><ul class="reasons">${s.why.map((why) => html`<li>${shown(why)}</li>`)}</ul></td>
<td data-label="Source">${[...new Set(s.sources)].map((x) => sourceWords[x]).join(', ')}</td><td class="right">${
    s.fixed
      ? html`<span class="reason">${s.fixed}</span>`
      : m.may
        ? keyed('unmark', s.key, 'Unmark', s.label)
        : ''
  }</td></tr>
`

const keyed = (action: 'unmark' | 'again', key: string, text: string, label: string) =>
  html`<form method="post" action="${paths.protectionAction(action)}"><input type="hidden" name="key"
  value="${key}">${button({ text, label: `${text}: ${shown(label)}` })}</form>`

/** The operator's marks are known even when the dependencies are not. */
const marksBlock = ({ marked }: ProtectionPage) =>
  block(
    'protected-objects',
    'Protected manually',
    Object.keys(marked).length === 0
      ? html`<p class="empty">Nothing is marked.</p>`
      : html`<dl class="pairs">${Object.entries(marked).map(([key, why]) => html`<div><dt>${shown(key)}</dt><dd>${shown(why)}</dd></div>`)}</dl>`,
  )

const kinds = {
  guest: 'guest, by its number',
  node: 'node, by its name',
  storage: 'storage, by its name',
}

const markBlock = () => {
  return block(
    'protect',
    'Protect an object',
    html`<form class="fields" method="post" action="${paths.protectionAction('mark')}">
<div class="field"><label for="mark-kind">Kind</label><select id="mark-kind" name="kind">${Object.entries(
      kinds,
    ).map(([kind, text]) => html`<option value="${kind}">${text}</option>`)}</select></div>
${field({ id: 'mark-id', name: 'id', label: 'ID or name', mono: true, required: true, hint: '303, pve or tank' })}
${field({ id: 'mark-why', name: 'why', label: 'Reason', required: true, hint: 'Shown when a change needs approval.' })}
<div class="steps">${button({ text: 'Protect' })}<span class="reason">Every change that could interrupt it will need approval.</span></div>
</form>`,
  )
}

const unmarkedBlock = (m: ProtectionPage) =>
  block(
    'unmarked',
    'Unprotected manually',
    html`<p class="note">Their names or tags would otherwise protect them.</p>
<table class="plain"><thead class="unseen"><tr><th scope="col">Object</th><th scope="col">Protect again</th></tr></thead><tbody>
${m.unmarked.map(
  (key) => html`<tr><th scope="row">${linked(key, m.known?.labels.get(key) ?? key)}</th>
<td class="right">${m.may ? keyed('again', key, 'Protect again', m.known?.labels.get(key) ?? key) : ''}</td></tr>
`,
)}</tbody></table>`,
  )
