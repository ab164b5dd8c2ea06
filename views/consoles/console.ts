/** The page of a console: the screen, keys that a browser keeps for itself, and power buttons. */

import { html } from 'hono/html'
import { age } from '../../lib/base/format.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { type GuestAction, paths } from '../../lib/base/urls.ts'
import type { GuestState } from '../../lib/cluster/state/types.ts'
import type { ConsoleViewer } from '../../lib/workspaces/terminals/consoles/consoles.ts'
import { type GuestFigures, guestFigures } from '../cluster/guest-figures.ts'
import { PAGE_LIMIT_MS } from '../cluster/loaded.ts'
import { head, type PageBody, pairs } from '../cluster/page-header.ts'
import { type Button, button } from '../components/button.ts'
import { guestForm } from '../components/confirm-power.ts'
import { panel, says } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type ConsolePage = {
  guest: GuestState
  now: number
  figures: GuestFigures
  /** When the figures were read. */
  readAt: number | undefined
  viewers: readonly ConsoleViewer[]
  /** A token has the role `manage`. */
  isConfigured: boolean
  script: string
  css: string
  /** Addresses of the module that draws the screen, and of the files that it loads. */
  screenFiles: { screen: string } & Record<string, string>
}

export const consolePage = (m: ConsolePage): PageBody => {
  const { node } = m.guest
  const vmid = guestRef(m.guest)
  const name = shown(m.guest.name, vmid)
  const crumbs = [
    { text: 'Guests', href: paths.guests() },
    { text: vmid, href: paths.guest(vmid) },
    { text: 'Console' },
  ]
  const subject = { number: vmid, title: name, facts: [`console, on ${shown(node)}`] }
  return {
    isStill: true,
    title: `Console of ${vmid} ${name}`,
    body: html`${head(crumbs, subject)}${m.isConfigured ? workspace(m) : missingRole(m)}`,
  }
}

const plainPanel = ({ now }: ConsolePage, id: string, title: string, body: Html) =>
  panel({ id, title, body, state: 'fresh', at: now, now, limit: Infinity })

const missingRole = (m: ConsolePage) =>
  plainPanel(
    m,
    'console-setup',
    'Console',
    says({
      first: 'Jarvis may not open consoles yet.',
      rest: 'This command creates a Proxmox token with the privilege VM.Console. Restart Jarvis afterwards.',
      step: html`<p><code>jarvis setup --add manage</code></p>`,
    }),
  )

const workspace = (m: ConsolePage) => html`<link rel="stylesheet" href="${m.css}">
<div id="console" class="console" data-ticket="${paths.consoleTicket(guestRef(m.guest))}" data-files="${JSON.stringify(m.screenFiles)}">
<section class="console-frame" aria-label="Screen" data-may-fill-screen>
<div class="console-screen"></div>
<div class="console-status"><p role="status"></p><noscript><p>The console needs JavaScript.</p></noscript>
<button type="button" class="btn" data-do="connect">Reconnect</button>
${powerForm(m, 'start', { text: 'Start', icon: 'play', kind: 'primary' })}</div>
<div class="console-keys">${m.guest.kind === 'qemu' ? vmKeys() : containerKeys()}
<span class="note">Shift+Esc leaves the screen</span>
<button type="button" class="btn" data-do="fullscreen">Full screen</button></div>
</section>
<div class="console-side">${typingPanel(m)}${facts(m)}${powerPanel(m)}</div>
</div>
<script type="module" src="${m.script}"></script>`

const facts = (m: ConsolePage) =>
  html`<div id="console-facts" class="console-side" hx-get="${paths.console(guestRef(m.guest))}" hx-trigger="refresh"
  hx-select="#console-facts" hx-swap="outerMorph" hx-status:4xx="swap:none" hx-status:5xx="swap:none">${figuresPanel(m)}${viewersPanel(m)}</div>`

const figuresPanel = ({ figures, readAt: at, now }: ConsolePage) =>
  panel({
    id: 'console-figures',
    title: 'Guest',
    state: 'fresh',
    at,
    now,
    limit: PAGE_LIMIT_MS,
    body: guestFigures(figures),
  })

const viewersPanel = (m: ConsolePage) =>
  plainPanel(
    m,
    'console-viewers',
    'Connected users',
    html`${m.viewers.length === 0 ? html`<p>Nobody is connected.</p>` : pairs(m.viewers.map((v) => [shown(v.who), `from ${shown(v.from)}, for ${age(v.since, m.now)}`]))}
<p class="note">Everybody listed can type. Consoles opened in Proxmox itself are not listed.</p>`,
  )

const key = (name: string, text = name) =>
  html`<button type="button" class="btn" data-key="${name}">${text}</button>`

const commonKeys = () => [
  key('Escape', 'Esc'),
  key('Tab'),
  key('Enter'),
  key('ArrowUp', 'Up'),
  key('ArrowDown', 'Down'),
]

const containerKeys = () => html`${key('Interrupt', 'Ctrl+C')}${commonKeys()}`

const modifier = ([code, text]: [string, string]) =>
  html`<button type="button" class="btn" data-hold="${code}" aria-pressed="false">${text}</button>`

const vmKeys =
  () => html`<button type="button" class="btn" data-do="zoom" aria-pressed="false">Actual size</button>
${key('ControlLeft+AltLeft+Delete', 'Ctrl+Alt+Del')}
${Object.entries({ ControlLeft: 'Ctrl', AltLeft: 'Alt', MetaLeft: 'Super' }).map(modifier)}${commonKeys()}
<details><summary class="btn">F1 to F12</summary><div>${Array.from({ length: 12 }, (_, i) => key(`F${i + 1}`))}</div></details>
<button type="button" class="btn" data-do="screenshot">Screenshot</button>`

const typingPanel = (m: ConsolePage) =>
  plainPanel(
    m,
    'console-typing',
    'Type text',
    html`<textarea class="input" rows="3" maxlength="4000" aria-label="Text to type"
  autocomplete="off" autocapitalize="off" spellcheck="false"></textarea>
<p><button type="button" class="btn" data-do="type">Send text</button></p>
<p class="note">${
      m.guest.kind === 'qemu'
        ? 'The screen has no clipboard, so Jarvis presses each key, as on a US keyboard.'
        : 'If the screen stays empty, press Enter for a login prompt.'
    }</p>`,
  )

const powerPanel = (m: ConsolePage) =>
  plainPanel(
    m,
    'console-power',
    'Power',
    html`${[
      powerForm(m, 'reboot', { text: 'Reboot' }, 'Shuts down cleanly, then starts again.'),
      powerForm(m, 'shutdown', { text: 'Shut down' }, 'Shuts down cleanly and stays off.'),
      powerForm(m, 'stop', { text: 'Force stop', kind: 'danger' }, 'Like pulling the plug.'),
    ]}`,
  )

const powerForm = ({ guest }: ConsolePage, verb: GuestAction, label: Button, note?: string) =>
  html`<div class="power-action">${guestForm(
    {
      place: 'console',
      vmid: guestRef(guest),
      name: shown(guest.name, ''),
      verb,
      opensCard: false,
    },
    (opens) => button({ ...label, opens }),
  )}${note ? html`<span class="note">${note}</span>` : ''}</div>`
