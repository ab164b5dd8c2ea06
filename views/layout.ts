/** The frame of every page: title, navigation, STOP, and warnings that everybody must see. */

import { html, raw } from 'hono/html'
import { isFresh } from '../lib/base/clock.ts'
import { timeOfDay } from '../lib/base/format.ts'
import { type LiveName, paths } from '../lib/base/urls.ts'
import { type UnconfirmedBanner, unconfirmedBanner } from './account/unconfirmed.ts'
import { may, type SafetyBadge } from './components/automation-badge.ts'
import { stopSwitch } from './components/button.ts'
import { sprite } from './components/icons.ts'
import { moment } from './components/labels.ts'
import {
  bar,
  type DisplayMode,
  footBar,
  live as lifeSign,
  modeSwitch,
  type NavigationLink,
  tabRow,
} from './components/navigation.ts'
import { shown } from './components/safe-text.ts'
import { TOASTS } from './forms/outcome.ts'
import { palette } from './help/palette.ts'
import { tourStrip } from './help/tour.ts'
import { type Following, listPushedIds, OUTDATED_NOTE, USUAL_FIGURES_S } from './live/following.ts'
import { type Reloading, reloadingHead, reloadingNote, USUAL_RELOAD_S } from './live/reloading.ts'
import { placesOf, tabsAt, type Whereabouts } from './places.ts'
import { keepingSite, type SiteFilter, siteFilter } from './sites/filter.ts'

export type Html = ReturnType<typeof html>

/** What the frame of a page shows. */
export type Surroundings = Whereabouts & {
  /** When it is drawn, milliseconds since 1970. */
  now: number
  timeZone: string
  /** The query of the address, with its question mark. */
  query: string
  /** Of the server; by it an open page detects an update. */
  version?: string | undefined
  /** Of the states, when the request began; by it an open page detects a change. */
  revision?: string | undefined
  /** The page answers a form, which a reload would send again. */
  isPosted?: boolean
  /** The step of the tour that the URL asks for, from 1. */
  tourStep?: number | undefined
  /** The theme of this device; undefined = none was chosen. */
  look?: DisplayMode | undefined
  dense: boolean
  /** The connection is one over which browsers offer everything: https, or http on the same machine. */
  isSecure?: boolean | undefined
  /** A warning for everybody: the disk is full. */
  banner?: string | undefined
  /** Logins that nobody has confirmed yet, for those who may know of them. */
  unconfirmed?: readonly UnconfirmedBanner[] | undefined
  /** The viewer; undefined = not logged in. */
  who?: string | undefined
  /** The viewer has only a wall key, so the frame has neither menus nor buttons. */
  isWall?: boolean
  cluster?: string | undefined
  /** On pages that can show one of several sites. */
  siteFilter?: SiteFilter | undefined
  /** The last good reading of the cluster and its limit, milliseconds; undefined = none yet. */
  heard?: { at?: number | undefined; limit: number } | undefined
  /** The kill switch; `may`: the viewer may press and release it; `proof`: presses it without a cookie. */
  stop: {
    pressed?: { by: string; at: number } | undefined
    may: boolean
    proof?: string | undefined
  }
  /** How many requests wait for approval. */
  waiting?: number | undefined
  /** Recommendations do not count. */
  openIncidents?: number | undefined
  /** What Jarvis may do; undefined where it is not shown. */
  safety?: SafetyBadge | undefined
  /** Addresses with their hash. */
  css: string
  icon: string
  scripts: string[]
  followScript?: string
}

export type Page = Following & {
  title: string
  body: Html
  around: Surroundings
  /** The body has its own `main`, as the HUD does. */
  whole?: boolean | undefined
  /** A page before the log-in: no top bar, only the theme can be chosen; it has its own `main` too. */
  isLogin?: boolean | undefined
  /** Addresses of the scripts and style sheets that only this page needs. */
  assets?: readonly string[] | undefined
  /** Panels that update live. */
  live?: readonly LiveName[] | undefined
  /** The last update that these panels show; without it the stream sends them whole. */
  since?: string | undefined
  /** Without JavaScript: where the page redirects to, and when. */
  onward?: { seconds: number; href: string } | undefined
  /** Without JavaScript, the page reloads after so many seconds; 0 = never. A live page does so by default. */
  reloadS?: number | undefined
}

export const page = (content: Page): Html => draw(content, planReloading(content))

/** The answer to a form stays, because it holds what was typed and has no address of its own. */
const planReloading = ({ around, live, onward, reloadS }: Page): Reloading | undefined => {
  const seconds = reloadS ?? (live?.length ? USUAL_RELOAD_S : 0)
  if (seconds === 0 || onward || around.isPosted) return undefined
  const clock = timeOfDay(around.now, around.timeZone)
  return { seconds, path: around.here, query: around.query, clock }
}

/** `morphIgnore`: an open menu stays open. No style of its own, no history: the pages are whole. */
const CONFIG = JSON.stringify({
  includeIndicatorCSS: false,
  history: false,
  morphIgnore: ['data-htmx-powered', 'open', 'data-waiting'],
  sse: { connectTimeout: 10_000, reconnectMaxDelay: 5_000 },
})

/** In the head, before the scripts. */
const feedConfig = (): Html => html`<meta name="htmx-config" content="${CONFIG}">`

/**
 * The panels of a page by name; without any it hears of STOP and of the age of all. `since` is the last update
 * that the page shows already: the stream begins after it.
 */
const feed = (panels: readonly LiveName[], since?: string, site?: string): Html =>
  html`<div id="feed" hidden hx-sse:connect="${paths.live(['sentence', ...panels], since, site)}" data-pushes="${listPushedIds(panels)}" hx-swap="none" hx-status:4xx="swap:none" hx-status:5xx="swap:none"></div>`

const hasFeed = ({ who, mode }: Surroundings): boolean => who !== undefined && mode !== 'setup'

/** A still page is fetched again only after an action of its reader, and the answer to a form never. */
const canRefetch = ({ around, isLogin, whole, isStill }: Page): boolean =>
  hasFeed(around) && !around.isPosted && !isLogin && !(whole && isStill)

const followingMarks = (page: Page): Html =>
  html` data-revision="${page.around.revision}"${canRefetch(page) && !page.isStill ? html` data-follows="${page.figuresS ?? USUAL_FIGURES_S}"` : ''}`

/** follow.js is the first, because it notes the page as the server has drawn it. */
const listScripts = (page: Page): string[] => {
  const { around, assets = [] } = page
  const first = canRefetch(page) && around.followScript ? [around.followScript] : []
  return [...first, ...around.scripts, ...assets.filter((url) => !isSheet(url))]
}

/** Scripts come last and fonts are not preloaded: on a slow line they would hold up the style sheet. */
const draw = (content: Page, reloading: Reloading | undefined): Html => {
  const { title, body, around, whole, isLogin, assets = [], live = [], since, onward } = content
  return html`<!doctype html>
<html lang="en"${around.look ? html` data-mode="${around.look}"` : ''}${around.dense ? html` data-density="dense"` : ''}${around.isSecure ? html` data-secure` : ''} data-now="${around.now}"${around.who ? html` data-who="${around.who}"` : ''}${around.version ? html` data-version="${around.version}"` : ''}${around.isPosted ? html` data-posted` : ''}${hasFeed(around) ? followingMarks(content) : ''}>
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="${around.look === 'calm' ? 'light' : 'dark'}">
${onward ? html`<noscript><meta http-equiv="refresh" content="${`${onward.seconds}; url=${onward.href}`}"></noscript>\n` : ''}${reloading ? reloadingHead(reloading) : ''}${feedConfig()}
<title>${title === 'Jarvis' ? title : `${title} · Jarvis`}${around.mode === 'lab' ? ' (demo)' : ''}</title>
<link rel="icon" href="${around.icon}">
<link rel="apple-touch-icon" href="${paths.asset('icon-192.png')}">
<link rel="manifest" href="${paths.asset('app.webmanifest')}" crossorigin="use-credentials">
<link rel="stylesheet" href="${around.css}">
<link rel="stylesheet" href="${paths.asset('landscape.css')}" media="(min-width: 41.5em) and (max-width: 63.99em) and (max-height: 30em)">
${around.isViewer || around.isOperator ? sheetTag(paths.asset('roles.css')) : ''}${assets.filter(isSheet).map(sheetTag)}</head>
<body${around.isWall ? html` data-wall` : ''}${around.isViewer ? html` data-viewer` : ''}${around.isOperator ? html` data-operator` : ''}>
${sprite()}<a class="skip" href="#main">Skip to content</a>
${OLD_BROWSER}${isLogin ? '' : topBar(around)}
${reloading ? reloadingNote(reloading) : ''}${warnings(around)}${canRefetch(content) ? OUTDATED_NOTE : ''}${around.siteFilter ? siteFilter(around.siteFilter, around.here) : ''}${tourStrip(around.here, around.tourStep)}${
  whole || isLogin
    ? body
    : html`<main id="main" class="place" tabindex="-1">\n${relatedPages(around)}${body}\n</main>`
}
${isLogin ? corner(around) : ''}${around.who === undefined || isLogin || around.isWall ? '' : footBar(thumb(around))}${raw(TOASTS)}</div>
<p id="say" class="unseen" role="status"></p><p id="alarm" class="unseen" role="alert"></p>
${hasFeed(around) ? feed(live, since, around.siteFilter?.chosen) : ''}
${listScripts(content).map(scriptTag)}</body>
</html>
`
}

/** The style sheet hides this note in browsers that can draw the page. */
const OLD_BROWSER = html`<p class="page-note old-browser">This browser is too old to show this page properly. <a href="${paths.wall()}">Open the wall</a>, which is made for it.</p>`

const isSheet = (url: string) => url.endsWith('.css')
const sheetTag = (url: string) => html`<link rel="stylesheet" href="${url}">\n`
const scriptTag = (url: string) => html`<script src="${url}" defer></script>\n`

/** The live feed replaces it when a warning comes or goes. */
const warnings = ({ banner, unconfirmed = [] }: Surroundings) =>
  html`<div id="warnings">${banner ? html`<p class="banner" role="alert">${banner}</p>\n` : ''}${unconfirmed.map(unconfirmedBanner)}</div>
`

const corner = ({ mode, look }: Surroundings) =>
  html`<div class="corner">${mode === 'lab' ? html`<span class="tag lab">DEMO</span>` : ''}${modeSwitch(paths.look(), look ?? 'hud')}</div>`

const relatedPages = (around: Surroundings) => {
  const tabs =
    around.who === undefined ? [] : keepingSite(tabsAt(around), around.siteFilter?.chosen)
  return tabs.length > 0 ? tabRow('Related pages', 'related', tabs) : ''
}

/** Both bars always have them; the style sheet hides each while its number is 0. */
const counters = ({ openIncidents = 0, waiting = 0 }: Surroundings): NavigationLink[] => [
  {
    text: 'Incidents',
    href: paths.incidents(),
    icon: 'eye',
    count: { event: 'open-incidents', n: openIncidents, unit: 'open' },
  },
  {
    text: 'Approvals',
    href: paths.approvals(),
    icon: 'hand',
    count: { event: 'waits', n: waiting, unit: 'waiting' },
  },
]

const topBar = (around: Surroundings) => {
  if (around.isWall)
    return bar({ home: around.here, cluster: around.cluster, places: [], live: freshness(around) })
  const known = around.who !== undefined
  const places = known ? keepingSite(placesOf(around), around.siteFilter?.chosen) : []
  const hasMenu = known && around.mode !== 'setup'
  const daily = places.filter(({ group, parent }) => !group && !parent)
  return bar({
    home: paths.hud(),
    cluster: known ? around.cluster : undefined,
    lab: around.mode === 'lab' ? paths.lab() : undefined,
    places: hasMenu
      ? [...daily, ...keepingSite(counters(around), around.siteFilter?.chosen)]
      : places,
    more: hasMenu ? places.filter(({ group }) => group === 'more') : [],
    shortcuts: places.filter(({ key }) => key),
    search: hasMenu ? palette() : undefined,
    live: hasMenu ? freshness(around) : undefined,
    may: known && around.safety ? may(around.safety) : undefined,
    stop: known ? killSwitch(around) : undefined,
  })
}

/** The foot bar of a phone. The other places are on the page "More". */
const thumb = (around: Surroundings): NavigationLink[] => {
  const places = keepingSite(placesOf(around), around.siteFilter?.chosen)
  if (around.mode === 'setup') return places
  return [
    ...places.filter((p) => p.icon),
    ...counters(around),
    { text: 'More', href: paths.search(), icon: 'more', here: around.here === paths.search() },
  ]
}

/** Only the script of the page may call it live, once the stream is open. */
const freshness = ({ heard, now, timeZone }: Surroundings) => {
  if (heard?.at === undefined)
    return lifeSign({ word: 'no data yet', age: '', at: undefined, limit: 0, well: false })
  const { at, limit } = heard
  const well = isFresh(heard, now)
  const age = html`<span>as of </span>${moment(at, { now, timeZone })}`
  return lifeSign({ word: well ? '' : 'stale', age, at, limit, well })
}

const killSwitch = ({ stop: { pressed, may, proof }, now, isPosted }: Surroundings) =>
  stopSwitch({
    action: pressed ? paths.stopRelease() : paths.stop(),
    may,
    proof,
    next: isPosted ? paths.hud() : undefined,
    pressed: pressed && { by: shown(pressed.by), at: pressed.at, now },
  })
