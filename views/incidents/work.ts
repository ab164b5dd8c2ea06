/** The button "I am working on it", and the page on which a person says for how long. */
import { html } from 'hono/html'
import { timeOfDay } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Announcement } from '../../lib/outages/presence/announcements.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button, linkButton } from '../components/button.ts'
import { panel } from '../components/panel.ts'
import { isoOr } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type GuestWork = {
  /** With its site: `berlin:303`. */
  vmid: string
  announced: Announcement | undefined
  /** The incident to which the forms lead back. */
  incident?: number | undefined
}

export type WorkPage = GuestWork & {
  name: string
  now: number
  timeZone: string
  /** A sentence, or undefined if the guest can take a snapshot. */
  whyNoSnapshot: string | undefined
}

const TITLE = 'I am working on it'

export const workText = ({ announced }: GuestWork, timeZone: string): string =>
  announced
    ? `${shown(announced.madeBy)} is working on this guest, so automatic repairs and updates wait until ${timeOfDay(announced.until, timeZone)}.`
    : 'Nobody has announced work on this guest.'

export const workJson = ({ announced }: GuestWork) => ({
  until: isoOr(announced?.until),
  by: announced?.madeBy ?? null,
})

/** Once work is announced, `workNote` has the buttons. */
export const workButton = (work: GuestWork | undefined): Html | '' =>
  work && !work.announced
    ? linkButton({ text: TITLE, href: paths.guestWork(work.vmid, work.incident) })
    : ''

/** `above` is the text before it. If that names the end of the work, only the person is left to name. */
export const workNote = (
  work: GuestWork | undefined,
  timeZone: string,
  mayAct: boolean,
  above = '',
): Html | '' => {
  if (!work?.announced) return ''
  const href = paths.guestWork(work.vmid, work.incident)
  const { until, madeBy } = work.announced
  const text = above.includes(timeOfDay(until, timeZone))
    ? `${shown(madeBy)} has announced the work.`
    : workText(work, timeZone)
  const buttons = html`${button({ text: 'I am done', name: 'hours', value: '0' })}${linkButton({ text: 'Extend', href })}`
  return html`<form class="quiet-form" method="post" action="${href}"><p>${text}</p>${mayAct ? buttons : ''}</form>`
}

const startButtons = ({ announced, whyNoSnapshot }: WorkPage): Html => {
  const verb = announced ? 'Extend' : 'Begin'
  if (whyNoSnapshot) return button({ text: verb, kind: 'primary' })
  const snapshot = { name: 'snapshot', value: 'true', asks: true }
  return announced
    ? html`${button({ text: verb, kind: 'primary' })}${button({ ...snapshot, text: 'Take a snapshot and extend' })}`
    : html`${button({ ...snapshot, text: 'Take a snapshot and begin', kind: 'primary' })}${button({ text: 'Begin without a snapshot' })}`
}

export const workPage = (m: WorkPage): PageBody => {
  const form = html`<form method="post" action="${paths.guestWork(m.vmid, m.incident)}">
<p>${m.announced ? workText(m, m.timeZone) : 'While you work, Jarvis does not repair or update this guest by itself.'} You still get alerts, and all buttons work.</p>
<p class="note">${shown(m.whyNoSnapshot ?? 'A snapshot lets you undo your changes. It stays until you delete it.')}</p>
<div class="quiet-form"><label for="work-hours">Leave it alone for the next</label>
<select class="input" id="work-hours" name="hours"><option value="1">1 hour</option><option value="2">2 hours</option><option value="4">4 hours</option><option value="12">12 hours</option></select></div>
<div class="steps">${startButtons(m)}</div></form>`
  const guest = { text: `${m.vmid} ${shown(m.name)}`, href: paths.guest(m.vmid) }
  return {
    title: TITLE,
    body: html`${head([guest, { text: TITLE }], { title: `Work on ${guest.text}`, facts: [] })}
${panel({ id: 'work', title: TITLE, state: 'fresh', now: m.now, limit: Number.POSITIVE_INFINITY, body: form })}`,
  }
}
