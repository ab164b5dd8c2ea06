/** The live log of an application: as a panel, a page, text and JSON. static/app-log.js fetches the lines. */
import { html } from 'hono/html'
import { dateTime } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { LogAnswer } from '../../lib/cluster/applications/logs/logs.ts'
import type { AppLogEntry, LogFilter } from '../../lib/cluster/applications/logs/types.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import { nothing } from '../cluster/loaded.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type ApplicationLogView = {
  application: JudgedApplication
  filter: LogFilter
  answer: LogAnswer
  timeZone: string
  now: number
}

/** A page that shows `logPanel` needs these files. */
export const LOG_ASSETS = ['app-log.css', 'app-log.js'] as const

/** Leaves out what all parts have in common, as in `paperless-db-1` and `paperless-web-1`. */
const shortenNames = ({ services }: JudgedApplication): Map<string, string> => {
  let names = services.map(({ name }) => name.replace(/\.service$|(?<=[-_].+)[-_]1$/, ''))
  for (;;) {
    const prefix = /^[^-_]+[-_](?=.)/.exec(names[0] ?? '')?.[0]
    if (!prefix || !names.every((name) => name.startsWith(prefix)) || names.length < 2) break
    names = names.map((name) => name.slice(prefix.length))
  }
  return new Map(services.map(({ name }, index) => [name, names[index]!]))
}

const listReasons = ({ failure, notes }: LogAnswer): string[] => [
  ...(failure ? [[failure.message, failure.next].filter(Boolean).join(' ')] : []),
  ...notes,
]

export const listNotes = (answer: LogAnswer): string[] => [
  ...listReasons(answer),
  ...(answer.syslog ? [`The syslog of the guest is at ${answer.syslog}.`] : []),
]

/** Formatting a time is slow, and the lines of a flood share a few seconds. */
const createTimeFormat = (timeZone: string): ((at: number) => string) => {
  const known = new Map<number, string>()
  return (at) => {
    const second = Math.floor(at / 1000)
    if (!known.has(second)) known.set(second, dateTime(at, timeZone))
    return known.get(second)!
  }
}

const renderLines = ({ application, answer, timeZone, now }: ApplicationLogView): Html[] => {
  const names = shortenNames(application)
  const format = createTimeFormat(timeZone)
  const today = format(now).slice(0, 10)
  return answer.entries.map(({ at, part = '', level, text, gap }) => {
    const time = format(at)
    return html`<li class="${gap ? 'gap' : level}"><time>${time.startsWith(today) ? time.slice(11) : time.slice(5)}</time> <b>${shown(names.get(part) ?? part, '')}</b> <span>${text}</span></li>`
  })
}

/** The script takes the notes and the new lines out of this element. */
export const logLines = (view: ApplicationLogView): Html => {
  const { answer, filter } = view
  const empty = filter.search || filter.errorsOnly ? 'No recent line matches.' : 'The log is empty.'
  const syslog = answer.syslog && html` <a href="${answer.syslog}">Open the syslog of the guest</a>`
  return html`<div class="app-log-content" data-next="${answer.next}"${answer.continues ? html` data-continues` : ''}><p class="app-log-notes" role="status">${listReasons(answer).join(' ')}${syslog}</p>
<div class="app-log-lines" role="group" tabindex="0" aria-label="Lines of the log"><ol data-empty="${answer.failure || answer.syslog ? '' : empty}">${renderLines(view)}</ol></div></div>`
}

const frame = (body: Html, now: number, count?: string, tools?: Html): Html =>
  panel({ id: 'app-log', title: 'Log', state: 'fresh', now, limit: Infinity, count, tools, body })

const livePanel = (
  application: JudgedApplication,
  filter: LogFilter,
  content: Html,
  now: number,
): Html => {
  const tools = html`<form id="app-log-form" class="app-log-tools" action="${paths.appLog(application.id)}" role="search" aria-label="Log">
<input type="search" name="q" value="${filter.search ?? ''}" maxlength="200" placeholder="Search the log" aria-label="Search the log" autocomplete="off">
<label class="btn"><input type="checkbox" name="errors" value="1"${filter.errorsOnly ? html` checked` : ''}>Errors only</label>
<button class="btn" data-pause>Refresh</button></form>`
  const body = html`<div id="app-log-body">${content}</div>`
  return frame(body, now, application.services.length > 1 ? 'all parts' : undefined, tools)
}

/** Reads nothing itself. `mayRead` is false for a viewer. The page needs `LOG_ASSETS`. */
export const logPanel = (application: JudgedApplication, mayRead: boolean, now: number): Html => {
  if (!mayRead)
    return frame(
      nothing('Logs can hold passwords, so read-only access does not include them.'),
      now,
    )
  const link = html`<p class="empty"><a href="${paths.appLog(application.id)}">Open the log</a></p>`
  return livePanel(application, {}, link, now)
}

export const logPage = (view: ApplicationLogView): PageBody => {
  const { application, filter, now } = view
  const name = shown(application.name)
  const title = `Log of ${name}`
  const path = [
    { text: 'Apps', href: paths.apps() },
    { text: name, href: paths.app(application.id) },
    { text: 'Log' },
  ]
  return {
    // Its script adds the new lines.
    isStill: true,
    title,
    assets: LOG_ASSETS,
    body: html`${head(path, { title, facts: [] })}<div class="app-log-page">${livePanel(application, filter, logLines(view), now)}</div>`,
  }
}

/** Returns one row for each entry, each with its line break. */
export const logText = (entries: readonly AppLogEntry[], timeZone: string): string => {
  const format = createTimeFormat(timeZone)
  return entries
    .map(({ at, part, text, gap }) =>
      gap
        ? `# ${part ? `${shown(part)}: ` : ''}${text}\n`
        : `${format(at)} ${shown(part)} ${text}\n`,
    )
    .join('')
}

export const logJson = (answer: LogAnswer) => ({
  lines: answer.entries.map(({ at, part, level, text, gap }) => ({
    at: new Date(at).toISOString(),
    part: part ?? null,
    level,
    text,
    leftOut: gap?.lines ?? null,
  })),
  next: answer.next,
  continues: answer.continues,
  notes: listNotes(answer),
})
