/** Compares rendering of the guests table with plain strings and with React. */

import type { GuestRow } from '../../views/panels/guest-row.ts'
import { guestRow } from '../../views/panels/guest-table.ts'
import { guests } from '../../views/panels/guests.ts'
import { createCluster800, momentOf } from '../cluster.ts'
import { answering, cpuOf } from '../frame.ts'
import { peer } from '../peers.ts'

const escapes: Record<string, string> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
}
const esc = (text: string) =>
  /[&<>"']/.test(text) ? text.replace(/[&<>"']/g, (c) => escapes[c]!) : text

const signs = {
  running: ['well', 'up'],
  stopped: ['off', 'off'],
  crashed: ['failed', 'crashed'],
  paused: ['attention', 'paused'],
  unknown: ['unknown', 'cannot be seen'],
  other: ['attention', 'neither on nor off'],
}
const actions = {
  start: ['Start', 'play'],
  reboot: ['Restart', 'restart'],
  shutdown: ['Shut down', 'power'],
  backup: ['Back up', 'box'],
  stop: ['Force stop', 'stop'],
}
const titleOf = (r: GuestRow) => `${actions[r.verbs[0]!.verb][0]} ${r.name}`

const plainRow = (r: GuestRow) => {
  const [sign, label] = signs[r.is]
  const { verb } = r.verbs[0]!
  const title = esc(titleOf(r))
  return `<tr id="${esc(r.id)}" data-is="${esc(r.is)}"><td class="sign"><svg class="glyph g-${sign}" role="img" aria-label="${label}"><use href="#g-${sign}"/></svg></td><td class="id">${esc(r.vmid)}</td><th scope="row"><a href="/guests/${esc(r.vmid)}">${esc(r.name)}</a><span class="brief">${esc(r.kind)} on ${esc(r.node)}</span></th><td class="node"><span class="kind">${esc(r.kind)}</span> ${esc(r.node)}</td><td class="ip">${esc(r.address)}</td><td class="share cpu"><span class="fig">${esc(r.cpu)}</span></td><td class="memory share"><span class="fig">${esc(r.memory)}</span></td><td class="hour"></td><td class="is">${esc(r.brief)}</td><td class="${r.needsBackup ? 'saved warn' : 'saved'}">${esc(r.backup)}</td><td class="right acts"><form method="post" action="/guests/${esc(r.vmid)}/${verb}"><button class="tool" title="${title}" aria-label="${title}"><svg class="icon" aria-hidden="true"><use href="#i-${actions[verb][1]}"/></svg></button></form></td><td class="go"><svg class="icon" aria-hidden="true"><use href="#i-next"/></svg></td></tr>\n`
}

type React = {
  createElement: (tag: string, props: object | null, ...children: unknown[]) => unknown
}
type ReactServer = { renderToStaticMarkup(element: unknown): string }
const { createElement: h } = await peer<React>('react')
const { renderToStaticMarkup } = await peer<ReactServer>('react-dom/server')
const td = (className: string, ...children: unknown[]) => h('td', { className }, ...children)
const fig = (text: string) => h('span', { className: 'fig' }, text)
const drawn = (className: string, href: string, more: object = { 'aria-hidden': true }) =>
  h('svg', { className, ...more }, h('use', { href }))
const reactRow = (r: GuestRow) => {
  const [sign, label] = signs[r.is]
  const { verb } = r.verbs[0]!
  const title = titleOf(r)
  return h(
    'tr',
    { key: r.id, id: r.id, 'data-is': r.is },
    td('sign', drawn(`glyph g-${sign}`, `#g-${sign}`, { role: 'img', 'aria-label': label })),
    td('id', r.vmid),
    h(
      'th',
      { scope: 'row' },
      h('a', { href: `/guests/${r.vmid}` }, r.name),
      h('span', { className: 'brief' }, `${r.kind} on ${r.node}`),
    ),
    td('node', h('span', { className: 'kind' }, r.kind), ' ', r.node),
    td('ip', r.address),
    td('share cpu', fig(r.cpu)),
    td('memory share', fig(r.memory)),
    td('hour'),
    td('is', r.brief),
    td(r.needsBackup ? 'saved warn' : 'saved', r.backup),
    td(
      'right acts',
      h(
        'form',
        { method: 'post', action: `/guests/${r.vmid}/${verb}` },
        h(
          'button',
          { className: 'tool', title, 'aria-label': title },
          drawn('icon', `#i-${actions[verb][1]}`),
        ),
      ),
    ),
    td('go', drawn('icon', '#i-next')),
  )
}

const snapshot = createCluster800()
const { rows } = guests.model(snapshot, momentOf(snapshot))
const variants = {
  product: () => rows.map((row) => String(guestRow(row))).join(''),
  plain: () => rows.map(plainRow).join(''),
  react: () => renderToStaticMarkup(h('table', null, h('tbody', null, ...rows.map(reactRow)))),
}

if (variants.product() !== variants.plain()) throw new Error('The two sides draw different rows.')

answering({
  /**
   * CPU milliseconds per rendering. Converts to a Buffer, because concatenated strings are lazy.
   */
  run({ variant, times }: { variant: keyof typeof variants; times: number }) {
    return (
      cpuOf(() => {
        for (let i = 0; i < times; i++) Buffer.from(variants[variant]())
      }) / times
    )
  },
})
