/** The page of a terminal: the live screen, and a link to the same as text. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { TerminalWithViewers } from '../../lib/workspaces/terminals/terminals.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button, linkButton } from '../components/button.ts'
import { says } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import { type TerminalFiles, terminalStrip } from '../components/terminal-strip.ts'
import type { Html } from '../layout.ts'
import { wayWords } from './terminals.ts'

export type TerminalPage = {
  terminal: TerminalWithViewers
  all: readonly TerminalWithViewers[]
  files: TerminalFiles
  mode: 'work' | 'watch'
  /** A node without tmux, where it can be installed. */
  offer?: string | undefined
}

const crumbs = ({ name }: TerminalWithViewers) => [
  { text: 'Terminals', href: paths.terminals() },
  { text: shown(name) },
]

export const terminalPage = (m: TerminalPage): PageBody => {
  const { terminal: t } = m
  const right = html`${m.offer ? offer(m.offer, t) : ''}${
    m.mode === 'watch'
      ? linkButton({ text: 'Open for input', href: paths.terminal(t.id) })
      : linkButton({ text: 'Read-only', icon: 'eye', href: paths.terminal(t.id, 'watch') })
  }${linkButton({ text: 'As text', href: paths.terminalScreen(t.id) })}
<details class="more"><summary>Rename or end</summary><form method="post" action="${paths.terminalName(t.id)}"><label class="unseen"
  for="name">Name</label><input class="input" id="name" name="name" value="${shown(t.name)}" maxlength="60">${button({ text: 'Rename' })}</form>
<form method="post" action="${paths.terminalEnd(t.id)}">${button({
    text: 'End session',
    kind: 'danger',
    label: 'End this terminal and what runs in it',
  })}</form></details>`
  return {
    isStill: true,
    title: shown(t.name),
    body: html`${head(crumbs(t), {
      title: shown(t.name),
      facts: [
        ...(t.label === t.name ? [] : [shown(t.label)]),
        html`<span id="way">${wayWords(t)}</span>`,
        'Ctrl+Shift+Esc leaves the terminal',
      ],
      right,
    })}
<div class="terminal-page">${terminalStrip({
      files: m.files,
      tabs: m.all.map((one) => ({ ...one, here: one.id === t.id })),
      open: { id: t.id, mode: m.mode },
      empty: html`<noscript>${says({
        first: 'The live screen needs JavaScript.',
        step: linkButton({ text: 'View as text', href: paths.terminalScreen(t.id) }),
      })}</noscript>`,
    })}</div>`,
  }
}

/**
 * Installs tmux on a node, only by this click. Hidden until the script knows that the terminal runs
 * without tmux.
 */
const offer = (node: string, { id, way }: TerminalWithViewers): Html =>
  html`<form id="offer"${way === 'kept' ? '' : html` hidden`} method="post" action="${paths.tmuxInstall()}"><input type="hidden"
  name="node" value="${node}"><input type="hidden" name="next" value="${paths.terminal(id)}">${button(
    {
      text: `Install tmux on ${shown(node)}`,
      label: `Install tmux on ${shown(node)}, so that terminals there stay alive`,
    },
  )}</form>`

/** Keeps line breaks; other control characters and direction overrides become spaces. */
export const plainScreen = (text: string): string =>
  text.replace(/[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u202a-\u202e\u2066-\u2069]/g, ' ')
