/** The open terminals, and the targets where one can be opened. */
import { html } from 'hono/html'
import { age } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { TerminalTarget } from '../../lib/workspaces/terminals/targets.ts'
import type { TerminalWithViewers } from '../../lib/workspaces/terminals/terminals.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button, linkButton, reasoned } from '../components/button.ts'
import { panel, says } from '../components/panel.ts'
import { domId, shown } from '../components/safe-text.ts'
import { columns } from '../components/text-table.ts'
import type { Html } from '../layout.ts'

export type TerminalsPage = {
  now: number
  terminals: readonly TerminalWithViewers[]
  targets: readonly TerminalTarget[]
  /** The viewer may open terminals: people may, tokens may not. */
  may: boolean
  /** The target of the link that led here. */
  at?: string | undefined
}

/** Whether it survives a restart of Jarvis, in words. */
export const wayWords = ({ way }: Pick<TerminalWithViewers, 'way'>): string =>
  way === 'tmux'
    ? 'keeps running when you leave'
    : way === 'kept'
      ? 'ends when Jarvis stops'
      : 'not started yet'

export const terminalsPage = (m: TerminalsPage): PageBody => ({
  title: 'Terminals',
  assets: ['lists.css'],
  body: html`${head([{ text: 'Terminals' }], { title: 'Terminals' })}
<div class="columns">
<div>${panel({
    id: 'terminals',
    title: 'Open',
    state: 'fresh',
    now: m.now,
    limit: Number.POSITIVE_INFINITY,
    count: `${m.terminals.length}`,
    body: openOnes(m),
  })}</div>
<div>${panel({ id: 'targets', title: 'Open a terminal', state: 'fresh', now: m.now, limit: Number.POSITIVE_INFINITY, body: places(m) })}</div>
</div>`,
})

const openOnes = (m: TerminalsPage): Html =>
  m.terminals.length === 0
    ? says({
        first: 'No terminal is open.',
        rest: 'A terminal stays open until its shell ends.',
      })
    : html`<ul class="terminals">${m.terminals.map((t) => openOne(t, m))}</ul>`

const openOne = (t: TerminalWithViewers, { now, may }: TerminalsPage): Html =>
  html`<li id="${domId('terminal', t.id)}"><div><a href="${paths.terminal(t.id)}"><strong>${shown(t.name)}</strong></a> <span
  class="note">${shown(t.label)} · ${wayWords(t)} · opened ${age(t.openedAt, now)} ago by ${shown(t.openedBy)}${
    t.viewers > 0 ? ` · ${t.viewers} watching` : ''
  }</span></div>
<div class="steps">${linkButton({ text: 'Watch', icon: 'eye', href: paths.terminal(t.id, 'watch') })}${linkButton(
    { text: 'As text', href: paths.terminalScreen(t.id) },
  )}${
    may
      ? html`<form method="post"
  action="${paths.terminalEnd(t.id)}">${button({ text: 'End', kind: 'danger', label: `End ${shown(t.name)} and what runs in it` })}</form>`
      : ''
  }</div></li>`

const places = ({ targets, may, at }: TerminalsPage): Html => {
  if (!may) return says({ first: 'Tokens can only read terminals. Log in to open one.' })
  if (targets.length === 0)
    return says({
      first: 'No targets.',
      rest: 'A terminal needs an SSH key and an accepted host key: jarvis doctor shows what is missing.',
    })
  const first = targets.filter((t) => t.key === at)
  const rest = targets.filter((t) => t.key !== at)
  return html`<ul class="targets">${[...first, ...rest].map((t) => place(t))}</ul>
<p class="note">A VM is listed once it is in <code>ssh.hosts</code> of jarvis.yaml. Without SSH, open the console on the page of the
  <a href="${paths.guests()}">guest</a>.</p>`
}

const place = (t: TerminalTarget): Html => {
  const what = { text: shown(t.label), icon: 'terminal' as const, id: domId('open', t.key) }
  const words =
    t.kind === 'node' ? 'node' : t.command ? `container, via ${shown(t.host)}` : 'its own SSH'
  if (t.whyNot) return html`<li>${reasoned({ ...what, reason: t.whyNot })}</li>`
  return html`<li><form method="post" action="${paths.terminals()}"><input type="hidden" name="target"
  value="${t.key}">${button(what)}</form> <span class="note">${words}</span></li>`
}

export const terminalsText = ({ terminals, targets, now }: TerminalsPage): string =>
  [
    ...columns<TerminalWithViewers>(
      [
        { head: 'ID', text: (t) => t.id },
        { head: 'NAME', text: (t) => shown(t.name) },
        { head: 'WHERE', text: (t) => shown(t.label) },
        { head: 'KEPT', text: wayWords },
        { head: 'VIEWERS', text: (t) => String(t.viewers), align: 'right' },
        { head: 'OPEN', text: (t) => age(t.openedAt, now), align: 'right' },
      ],
      terminals,
    ),
    '',
    `Targets: ${targets.map((t) => shown(t.key)).join(' ') || 'none'}`,
  ].join('\n')

export const terminalJson = (t: TerminalWithViewers) => ({
  id: t.id,
  name: shown(t.name),
  target: t.target,
  label: shown(t.label),
  host: t.host,
  kept_by: t.way === undefined ? null : t.way === 'tmux' ? t.way : ('server' as const),
  viewers: t.viewers,
  opened: new Date(t.openedAt).toISOString(),
  opened_by: shown(t.openedBy),
})

export const terminalsJson = ({ terminals, targets }: TerminalsPage) => ({
  terminals: terminals.map(terminalJson),
  targets: targets.map((t) => ({
    key: t.key,
    kind: t.kind,
    label: shown(t.label),
    why_not: t.whyNot ?? null,
  })),
})
