/**
 * The status screen for old tablets, read from three metres: one sentence, services, guests, nodes, two
 * lines of news; or one panel as a list. Markup of 2012: tables, classes for widths, letters in place
 * of drawings. What moves by itself (clock, ages) carries its moment, so that a script can count on.
 */

import { html } from 'hono/html'
import { age, DASH } from '../../lib/base/format.ts'
import { cut } from '../../lib/base/output/columns.ts'
import type { Html } from '../layout.ts'
import { chooseGrid } from '../wall/grid.ts'
import type { StateSign } from './icons.ts'

export type WallSign = Extract<StateSign, 'well' | 'attention' | 'failed' | 'off' | 'unknown'>

/** The colour of the band, to be read from across the room; grey = the data is old. */
export type Band = 'well' | 'amber' | 'red' | 'grey'

/** Since when, milliseconds: `5 min old`, `offline 5 min`. */
export type Since = { at: number; off?: boolean }

export type WallNode = {
  name: string
  sign: WallSign
  /** Whole percent; undefined = not known. */
  cpu: number | undefined
  /** Figure in GiB, and the share 0-1. */
  ram: string
  ramShare: number | undefined
  /** The last figure: `Temp 58°C`, or what there is instead; left out where two nodes share a row. */
  foot?: { word: string; figure: string; hot?: boolean } | undefined
  /** Set when the data is old. */
  since?: Since | undefined
}

export type WallName = { text: string; sign: WallSign; figure?: string | undefined }

/** The contents of the band. */
export type WallHead = { band: Band; sentence: string; rest: string }

/** What the wall shows; an equal one is not sent again. */
export type Wall = WallHead & {
  services: readonly WallName[]
  /** At most eight. */
  nodes: readonly WallNode[]
  /** The guests, and last the storage that matters most. */
  names: readonly WallName[]
  news: readonly string[]
  /** The stages of a repair; they replace the news. */
  rails?: readonly WallRail[] | undefined
}

/** `share`: 0 = to come, 0.5 = under way, 1 = over. */
export type WallRail = { text: string; share: number }

export type WallRow = { sign: WallSign; name: string; words: string; figures: readonly string[] }

/** One panel as a list. */
export type WallList = WallHead & {
  title: string
  count: string
  /** A note above the rows, in amber. */
  note?: string | undefined
  rows: readonly WallRow[]
  /** Rows that had no room, and how the worst of them is. */
  more?: { count: number; sign: WallSign } | undefined
}

/** What changes with every request; no update is sent for it alone. */
export type WallMoment = {
  now: number
  /** The reading that is shown; undefined = none yet. */
  at: number | undefined
  /** `14:32` in the configured time zone. */
  clock: string
  /** Version of Jarvis: a page of another version reloads itself. */
  version: string
}

export const wall = (w: Wall, m: WallMoment): Html => {
  const { services, names, nodes } = w
  const { columns, rows } = chooseGrid({
    services: services.length,
    names: names.length,
    nodes: nodes.length,
  })
  return html`${open(w, m)}
<div class="tiles rows${Math.max(FEWEST_ROWS, rows)}">
${tiles('services', services, columns.services, nameCell)}${tiles('names', names, columns.names, nameCell)}${tiles('nodes', nodes, columns.nodes, (node) => nodeCell(node, m.now))}</div>
<div class="news">${w.rails ? w.rails.map(rail) : w.news.map(newsLine)}</div>
</div>
`
}

/** Fewer rows than these grow no higher. */
const FEWEST_ROWS = 4

const tiles = <T>(
  kind: string,
  all: readonly T[],
  most: number,
  cell: (one: T, perRow: number) => Html,
): Html | '' => {
  if (all.length === 0) return ''
  const perRow = Math.min(all.length, most)
  const rows = rowsOf(all, perRow).map(
    (row) => html`<tr>${row.map((one) => cell(one, perRow))}${blank(perRow - row.length)}</tr>\n`,
  )
  return html`<table class="${kind} by${perRow}" role="presentation"><tbody>\n${rows}</tbody></table>\n`
}

const newsLine = (line: string, i: number) =>
  i === 0 ? html`<p>${plain(line)}</p>` : html`<p class="then">${plain(line)}</p>`

const rail = ({ text, share }: WallRail, i: number) =>
  html`<div class="${i === 0 ? 'stage down' : 'stage'}"><div class="rail"><div class="${step(share)}"></div></div>
<p${share === 0.5 ? '' : html` class="then"`}>${plain(text)}</p></div>`

export const wallList = (w: WallList, m: WallMoment): Html => html`${open(w, m)}
<h2 class="title">${w.title} <span class="count">${w.count}</span></h2>
${w.note ? html`<p class="note">${plain(w.note)}</p>\n` : ''}${
  w.rows.length === 0
    ? ''
    : html`<table
  class="${isWide(w.rows) ? 'list wide' : 'list'}" role="presentation"><tbody>\n${widthsRow(w.rows)}${w.rows.map(listRow)}${w.more ? moreRow(w.more) : ''}</tbody></table>\n`
}</div>
`

const open = (w: WallHead, m: WallMoment) => {
  const length = w.sentence.length
  // Saira at 76 px takes up to 35 px a letter, and 720 px are free.
  const size = length <= 20 ? 'short' : length <= 29 ? 'middle' : 'long'
  const at = m.at === undefined ? html`` : html` data-at="${m.at}"`
  return html`<div id="wall" class="${w.band}" data-now="${m.now}" data-clock="${m.clock}" data-version="${m.version}"${at}>
<table class="band" role="presentation"><tbody><tr><td><h1 id="says" class="${size}">${plain(w.sentence)}</h1>
<p id="rest">${plain(w.rest)}</p></td><td class="right"><p class="clock n" id="clock">${m.clock}</p>
<p id="age">${m.at === undefined ? 'no data yet' : `${old(m.at, m.now)} old`}</p></td></tr></tbody></table>`
}

/** A thin space is a box in the fonts of old devices (seen in Dillo with Liberation Sans). */
const plain = (text: string) => text.replace(/\u2009| (?=%|°C)/g, '\u00a0')
const old = (at: number, now: number) => plain(age(at, now))

const rowsOf = <T>(all: readonly T[], perRow: number): T[][] =>
  Array.from({ length: Math.ceil(all.length / perRow) }, (_, i) =>
    all.slice(i * perRow, (i + 1) * perRow),
  )

/** The end of a last row that is shorter than those above. */
const blank = (cells: number): Html | '' =>
  cells > 0 ? html`<td class="blank" colspan="${cells}">&nbsp;</td>` : ''

const nodeCell = (n: WallNode, now: number): Html =>
  html`<td class="${n.sign}"><p class="figures">${n.since ? sinceWords(n.since, now) : figures(n)}</p>
<h2>${sign(n.sign)} ${n.name}</h2></td>`

const sinceWords = ({ at, off }: Since, now: number): Html =>
  html`<span class="since" data-since="${at}"${off ? html` data-off="1"` : ''}>${off ? `offline ${old(at, now)}` : `${old(at, now)} old`}</span>`

const figures = ({ cpu, ramShare, foot }: WallNode): Html =>
  html`<span>CPU <b>${cpu === undefined ? DASH : `${cpu}%`}</b></span> <span>RAM <b>${ramShare === undefined ? DASH : `${Math.round(ramShare * 100)}%`}</b></span> <span class="${foot?.hot ? 'foot hot' : 'foot'}">${foot?.word} <b>${foot?.figure}</b></span>`

/** About so many letters fit into a tile, by the number of tiles in its row. */
const LETTERS: Record<number, number> = { 1: 48, 2: 24, 3: 18, 4: 14 }

/** Long names often differ only at their end, so the middle goes. */
const shorten = (name: string, most: number): string => {
  const letters = [...name]
  if (letters.length <= most) return name
  const end = Math.floor(most / 3)
  return `${cut(name, most - end - 2)}${letters.slice(-end).join('')}`
}

const nameCell = (n: WallName, perRow: number): Html =>
  n.figure === undefined
    ? html`<td class="${n.sign}"><p>${sign(n.sign)} ${shorten(n.text, LETTERS[perRow]!)}</p></td>`
    : html`<td class="${n.sign}"><p class="figures">${n.figure}</p><p>${sign(n.sign)} ${n.text}</p></td>`

const listRow = (r: WallRow) =>
  html`<tr${r.sign === 'unknown' ? html` class="unseen"` : ''}><td class="sign">${sign(r.sign)}</td>
<td class="name">${cut(r.name, 24)}</td>${
    r.figures.length === 0
      ? html`<td class="words" colspan="2">${plain(cut(r.words, 56))}</td>`
      : html`<td class="words">${plain(cut(r.words, 30))}</td>
<td class="n">${r.figures.map((f, i) => html`${i > 0 ? html`&nbsp; ` : ''}${plain(f)}`)}</td>`
  }</tr>\n`

/** A fixed table takes its widths from the first row; an empty one has the cell that a row without figures lacks. */
const widthsRow = (rows: readonly WallRow[]) =>
  rows[0]?.figures.length === 0 && rows.some((r) => r.figures.length > 0)
    ? html`<tr class="widths"><td class="sign"></td><td class="name"></td><td></td><td class="n"></td></tr>\n`
    : ''

/** Two figures in a row take more of it. */
const isWide = (rows: readonly WallRow[]) => rows.some((r) => r.figures.length > 1)

const moreRow = ({ count, sign: worst }: { count: number; sign: WallSign }) =>
  html`<tr><td class="sign">${sign(worst)}</td><td class="name" colspan="3">${count} more</td></tr>\n`

// Letters of WGL4: every font of 2012 has them, Dillo and w3m too, and none of them is an emoji.
const letters: Record<WallSign, [letter: string, word: string]> = {
  well: ['●', 'up'],
  attention: ['▲', 'needs attention'],
  failed: ['■', 'failed'],
  off: ['○', 'off'],
  unknown: ['□', 'unknown'],
}
const sign = (state: WallSign) => {
  const [letter, word] = letters[state]
  return html`<b class="g ${state}" title="${word}">${letter}</b>`
}
export const letterOf = (state: WallSign): string => letters[state][0]

/** Widths stand in the style sheet in steps of five percent; what is not known is an empty rail. */
export const step = (share: number | undefined): string =>
  share === undefined ? 'w0' : `w${Math.round(Math.min(1, Math.max(0, share)) * 20) * 5}`

export type WallPage = {
  title: string
  css: string
  body: Html
  /** Hour and night of the device: luminance, and the place of the page. */
  device: WallDevice
  /** It is read from near by, in any window, from its last line up. */
  reads?: boolean | undefined
  /** It takes the width of any window, and is not zoomed. */
  isFluid?: boolean | undefined
  /** Seconds after which a page without a script reloads itself. */
  refreshS: number
  /** Without a script, the page at `src` covers this one and does the reloading. */
  reloader?: { src: string; css: string } | undefined
  /** What the script needs; a page without one (a refusal) has none. Without `stream`, it polls. */
  live?: { script: string; stream?: string; part: string } | undefined
  /** For a screen that reads problems aloud. `headline`: its URL as sound, if a server makes it. */
  voice?: { script: string; headline: string | undefined } | undefined
}

/** What belongs to one screen, not to the frame that all of them share. */
export type WallDevice = {
  /** Minute of the day in the configured time zone. */
  minute: number
  /** Minutes of the day between which it is dark; the end may be the smaller one. */
  night?: { from: number; to: number } | undefined
}

export const isNight = ({ minute, night }: WallDevice): boolean => {
  if (!night) return false
  const { from, to } = night
  return from <= to ? minute >= from && minute < to : minute >= from || minute < to
}

/** Every hour the page moves by two pixels, to protect OLED screens. */
const pageClass = (d: WallDevice) =>
  `shift${Math.floor(d.minute / 60) % 4}${isNight(d) ? ' night' : ''}`

/** The whole document. Without a script it renews itself; with one, the frame is changed in place. */
export const wallPage = (p: WallPage): Html => {
  const refresh = html`<meta http-equiv="refresh" content="${p.refreshS}">`
  const { night } = p.device
  const data = html`${p.live?.stream ? html` data-stream="${p.live.stream}"` : ''}${p.live ? html` data-part="${p.live.part}"` : ''}${p.isFluid ? html` data-fluid="1"` : ''}${
    p.reads ? html` data-end="1"` : ''
  }${night ? html` data-night="${night.from}-${night.to}"` : ''}`
  return html`<!doctype html>
<html lang="en"><head><meta charset="utf-8">
<meta name="viewport" content="${p.reads || p.isFluid ? 'width=device-width, initial-scale=1' : 'width=1024'}">
<meta name="apple-mobile-web-app-capable" content="yes">
${p.live ? html`<noscript>${p.reloader ? html`<link rel="stylesheet" href="${p.reloader.css}">` : refresh}</noscript>` : p.refreshS > 0 ? refresh : ''}
<title>${p.title}</title><link rel="icon" href="data:,"><link rel="stylesheet" href="${p.css}"></head>
<body>
<div id="page" class="${pageClass(p.device)}"${data}>
${p.body}</div>
${p.reloader ? reloaderFrame(p.reloader.src, refresh) : ''}${p.live ? html`<script src="${p.live.script}"></script>\n` : ''}${p.voice ? soundButton(p.voice) : ''}</body></html>
`
}

/** A browser without frames reads what is inside the element, and so reloads the whole page. */
const reloaderFrame = (src: string, refresh: Html): Html =>
  html`<noscript><iframe class="cover" title="Status" src="${src}">${refresh}</iframe></noscript>\n`

type Reloader = { css: string; screen: string; next: string; refreshS: number }

/** Shows the page at `screen`, or a warning if that fails to load, and then goes on to `next`. */
export const reloaderPage = ({
  css,
  screen,
  next,
  refreshS,
}: Reloader): Html => html`<!doctype html>
<html lang="en"><head><meta charset="utf-8">
<meta http-equiv="refresh" content="${refreshS}; url=${next}">
<title>Jarvis</title><link rel="stylesheet" href="${css}"></head>
<body><object class="cover" title="Status" type="text/html" data="${screen}"><div class="no-news">
<h1>No news from Jarvis.</h1>
<p>Jarvis is not responding, or this screen has lost its access. It tries again every ${refreshS} seconds.</p>
</div></object></body></html>
`

const soundButton = ({ script, headline = '' }: NonNullable<WallPage['voice']>) =>
  html`<button id="sound" data-headline="${headline}"></button><script src="${script}"></script>\n`

/** The frame of a refusal or a fault: the band, and in place of the nodes what to do. */
export const wallSays = (h: WallHead, lines: readonly (string | Html)[]): Html =>
  html`<div id="wall" class="${h.band}">
<table class="band" role="presentation"><tbody><tr><td><h1 id="says" class="${h.sentence.length <= 37 ? 'middle' : 'long'}">${h.sentence}</h1>
<p id="rest">${h.rest}</p></td></tr></tbody></table>
<div class="says">${lines.map((line) => html`<p>${line}</p>\n`)}</div>
</div>
`
