/** The structure of the pages: top bar, navigation, columns of the HUD, foot bar of a phone, log-in screen. */

import { html } from 'hono/html'
import type { Html } from '../layout.ts'
import { segments } from './field.ts'
import { glyph, type Icon, icon } from './icons.ts'
import { dayArc, dayPoint } from './ring-gauge.ts'
import { arc } from './svg-arc.ts'

const TURN = arc(11, 5.6, -95, 140)

const mark = (): Html =>
  html`<svg class="mark" viewBox="0 0 22 22" aria-hidden="true"><circle class="rim" cx="11" cy="11" r="9.6"/>
<path class="turn" d="${TURN}"/><circle class="heart" cx="11" cy="11" r="1.9"/></svg>`

export type DisplayMode = 'hud' | 'calm' | 'contrast'
export const modes: readonly DisplayMode[] = ['hud', 'calm', 'contrast']

const themeNames: Record<DisplayMode, string> = { hud: 'Dark', calm: 'Light', contrast: 'Contrast' }

export type NavigationLink = {
  text: string
  href: string
  /** The path whose pages belong to it, where that is not its link. */
  at?: string
  here?: boolean
  /** The key that opens it after `g`. */
  key?: string
  /** The page's script updates the number with the live event of this name. */
  count?: { event: 'waits' | 'open-incidents'; n: number; unit: string } | undefined
  icon?: Icon | undefined
}

export type NavigationBar = {
  home: string
  cluster?: string | undefined
  /** In demo mode: the address of the page that switches faults. */
  lab?: string | undefined
  places: readonly NavigationLink[]
  /** Further places, behind one word. */
  more?: readonly NavigationLink[] | undefined
  /** The places that have a key, also those outside the menu. */
  shortcuts?: readonly NavigationLink[] | undefined
  search?: Html | undefined
  live?: Html | undefined
  /** What Jarvis may do. */
  may?: Html | undefined
  stop?: Html | undefined
}

export const bar = (
  b: NavigationBar,
): Html => html`<header class="bar" x-data="shortcuts" x-on:keydown.window="press">
<a class="home" href="${b.home}">${mark()}<strong>JARVIS</strong></a>${
  b.cluster ? html`<span class="cluster">${b.cluster}</span>` : ''
}${b.lab ? html`<a class="to-demo" href="${b.lab}"><span class="tag lab">DEMO</span></a>` : ''}
<nav class="places" aria-label="Places"><ul>${b.places.map((p) => html`<li>${place(p)}</li>`)}${
  b.more?.length ? html`<li>${furtherPlaces(b.more)}</li>` : ''
}</ul></nav>
<div class="right">${b.search ?? ''}${b.live ?? ''}${b.may ?? ''}${b.stop ?? ''}</div>
${shortcutHelp(b.shortcuts ?? [])}</header>
`

/** The list of shortcuts, opened by `?`. The page's script follows its links. */
const shortcutHelp = (places: readonly NavigationLink[]) =>
  html`<dialog class="shortcuts" aria-label="Keyboard shortcuts" closedby="any"
  x-ref="help"><p>Ctrl+K searches</p><p>/ opens the message field</p>${places.map((p) => html`<p>g ${p.key} ${p.text}<a href="${p.href}" data-key="${p.key}" hidden></a></p>`)}<p
  class="note">You can turn single keys off in the settings.</p></dialog>`

const place = ({ href, here, text, count }: NavigationLink, sign: Html | '' = '') =>
  html`<a href="${href}"${here ? html` aria-current="page"` : ''}>${sign}<span>${text}${
    count
      ? html` <span class="waits" data-event="${count.event}"${count.n === 0 ? ' hidden' : ''}><b>${count.n}</b><span class="unseen"> ${count.unit}</span></span>`
      : ''
  }</span></a>`

const furtherPlaces = (places: readonly NavigationLink[]) =>
  html`<details class="more"><summary>More ${icon('down')}</summary><ul>${places.map((p) => html`<li>${place(p)}</li>`)}</ul></details>`

export const tabRow = (label: string, kind: string, tabs: readonly NavigationLink[]): Html =>
  html`<nav class="tabs ${kind}" aria-label="${label}"><ul>${tabs.map(
    ({ href, here, text }) =>
      html`<li><a href="${href}"${here ? html` aria-current="page"` : ''}>${text}</a></li>`,
  )}</ul></nav>`

/** `● live 2 s`. The page's script counts on from `at`; `at` and `limit` are milliseconds. */
export const live = (l: {
  word: string
  age: Html | string
  /** Undefined = never heard. */
  at: number | undefined
  limit: number
  well: boolean
}): Html =>
  html`<p class="live" id="live"${l.at === undefined ? '' : html` data-at="${l.at}" data-limit="${l.limit}"`}>${glyph(l.well ? 'well' : 'old')}<span
  class="word">${l.word}</span> <span class="age">${l.age}</span></p>`

/** Three buttons of one form: without a script the server keeps the choice. */
export const modeSwitch = (action: string, chosen: DisplayMode): Html =>
  html`<form class="modes" method="post" action="${action}" x-data="look" x-on:submit.prevent="choose">${segments(
    'mode',
    'Theme',
    modes.map((m) => ({ value: m, text: themeNames[m] })),
    chosen,
  )}</form>`

/** The navigation of phones and tablets. */
export const footBar = (places: readonly NavigationLink[]): Html =>
  html`<nav class="foot" aria-label="Places, short">${places.map((p) => place(p, p.icon ? icon(p.icon) : ''))}</nav>
`

/** What the headline begins with: the worst problem, in its colour. */
export type HeadlineLead = {
  name: string
  sign: 'failed' | 'attention'
  href: string
}

export type Hud = {
  /** The state of the cluster, and what needs attention. */
  sentence: string
  rest?: string | undefined
  lead?: HeadlineLead | undefined
  quorum?: Html | undefined
  /** Beside the headline. */
  button?: Html | undefined
  incidents?: Html | undefined
  /** The pending approvals. */
  decision?: Html | undefined
  nodes: Html
  /** Top down; the blocks of an array are side by side where there is room. */
  middle: (Html | Html[])[]
  /** Jarvis and activity: the right column, top down. */
  side: Html[]
  /** Below them, and below the approvals. */
  conversation?: Html | undefined
  terminal?: Html | undefined
}

/** Wide pages place the blocks by area; a phone shows the approvals right after the incidents. */
export const hud = (h: Hud): Html => html`<main id="main" class="hud" tabindex="-1">
<div class="sentence">${headline(h)}${h.quorum ?? ''}${h.button ?? ''}</div>
${h.incidents ? html`<div class="problems-first">${h.incidents}</div>` : ''}
<div class="left">${h.nodes}</div>
<div class="middle">${h.middle.map((block) => (Array.isArray(block) ? html`<div class="pair">${block}</div>` : block))}</div>
<div class="aside">${h.decision ? html`<div class="decision">${h.decision}</div>` : ''}
<div class="side">${h.side}</div>
${h.conversation ? html`<div class="chat-column">${h.conversation}</div>` : ''}</div>
${h.terminal ? html`<div class="strip">${h.terminal}</div>` : ''}
</main>
`

/** An element of its own, which the live stream replaces. */
export const headline = ({ sentence, rest, lead }: Pick<Hud, 'sentence' | 'rest' | 'lead'>): Html =>
  html`<div id="sentence"><div><h1>${sentences(sentence, lead)}</h1>${rest ? html`<p>${rest}</p>` : ''}</div></div>`

/** Each sentence may start a line of its own where there is little room. */
const sentences = (text: string, lead: HeadlineLead | undefined) =>
  text
    .split(/(?<=[.!?]) /)
    .map(
      (part, i) =>
        html`<span>${lead && i === 0 ? html`${glyph(lead.sign)} ${ledBy(lead, part)}` : part}</span> `,
    )

/** Only the name of what is wrong has the colour. */
const ledBy = ({ name, sign, href }: HeadlineLead, text: string) =>
  text.startsWith(name)
    ? html`<a class="${sign}" href="${href}">${name}</a>${text.slice(name.length)}`
    : text

/** Votes as blocks: lit = present. */
export const voteMarks = (held: number, all: number): Html =>
  html`<svg viewBox="0 0 ${all * 20 - 4} 8" width="${all * 20 - 4}" height="8"
  aria-hidden="true">${Array.from({ length: all }, (_, i) => html`<rect class="${i < held ? 'held' : 'lost'}" x="${i * 20}" width="16" height="8"/>`)}</svg>`

export const votes = (held: number, all: number, words: string): Html =>
  html`<div class="votes">${voteMarks(held, all)}<p>${words}</p></div>`

export type LoginScreen = {
  cluster: string
  /** `14:32`, and the minute of the day for the ring. */
  time: string
  minute: number
  greeting: string
  form: Html
  note: Html | string
}

const HOURS = Array.from({ length: 96 }, (_, i) => {
  const [x1, y1] = dayPoint(162, 154, i * 15)
  const [x2, y2] = dayPoint(162, i % 24 === 0 ? 140 : i % 4 === 0 ? 147 : 151, i * 15)
  return `M${x1} ${y1}L${x2} ${y2}`
}).join('')

/** The screen before the log-in: a dial, a greeting, a form. */
export const loginScreen = (d: LoginScreen): Html => {
  const [x1, y1] = dayPoint(162, 140, d.minute)
  const [x2, y2] = dayPoint(162, 164, d.minute)
  return html`<main id="main" class="login" tabindex="-1">
<svg class="login-dial" viewBox="0 0 324 324" role="img" aria-label="${`${d.cluster}, ${d.time}`}"><circle class="rim" cx="162" cy="162" r="162"/>
<path class="past" d="${dayArc(162, 162, d.minute)}"/><path class="hours" d="${HOURS}"/><path class="hand" d="M${x1} ${y1}L${x2} ${y2}"/>
<text class="cluster" x="162" y="142">${d.cluster}</text><text class="time" x="162" y="181">${d.time}</text></svg>
<h1>${d.greeting}</h1>
${d.form}
<p class="login-note">${d.note}</p>
</main>
`
}
