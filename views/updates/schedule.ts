/** The schedule of updates on `/updates`: what it does next, how it ran last, and its form. */
import { html } from 'hono/html'
import type { SiteId } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ScheduleReport, UpdateSchedule } from '../../lib/jobs/updates/schedule/store.ts'
import { clusterField, HOURS, scheduleLine, select } from '../backups/forms.ts'
import { button } from '../components/button.ts'
import { check, field } from '../components/field.ts'
import { glyph } from '../components/icons.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type ScheduleState = {
  schedule: UpdateSchedule | undefined
  sentence: string
  /** All its bounds, as sentences. */
  words: string
  /** `text`: `Sunday 3 January at 03:00`. */
  next: { at: number; text: string } | undefined
  isRunning: boolean
  whyPaused: string | undefined
  /** The covered guests that do not take part. `lack` is a clause. */
  lacking: { vmid: number; name: string; lack: string }[]
  last: (ScheduleReport & { when: string }) | undefined
  /** Those that the guests of the site have. */
  tags: string[]
}

export type Typed = Readonly<Record<string, string | undefined>>

export const SCHEDULE_LABELS = {
  day: 'Day',
  hour: 'From',
  hours: 'Window (hours)',
  tag: 'Guests',
  packages: 'Packages',
  waitDays: 'Wait (days)',
  probationHours: 'Probation (hours)',
}

const DAYS = ['Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday']
const DAY_CHOICES = [
  ...DAYS.map((text) => ({ value: text.toLowerCase(), text })),
  { value: 'daily', text: 'Every day' },
]
const PACKAGE_CHOICES = [
  { value: 'all', text: 'All updates' },
  { value: 'security', text: 'Security updates only' },
  { value: 'none', text: 'None' },
]
const MOST_LACKING = 50

const typedOf = (schedule: UpdateSchedule | undefined): Typed => ({
  day: schedule?.day ?? 'sunday',
  hour: String(schedule?.hour ?? 3),
  hours: String(schedule?.hours ?? 3),
  tag: schedule?.tag,
  packages: schedule?.packages,
  waitDays: String(schedule?.waitDays ?? 3),
  probationHours: String(schedule?.probationHours ?? 24),
  images: schedule?.images ? 'yes' : undefined,
  applications: schedule?.applications ? 'yes' : undefined,
  reboot: schedule?.reboot ? 'yes' : undefined,
})

const formOf = (site: SiteId, { schedule, tags }: ScheduleState): Html => {
  const values = typedOf(schedule)
  const id = (name: string) => `schedule-${site ?? ''}-${name}`
  const number = (name: 'hours' | 'waitDays' | 'probationHours', hint: string) =>
    field({ id: id(name), name, label: SCHEDULE_LABELS[name], hint, value: values[name] })
  const box = (name: string, label: string) =>
    check({ id: id(name), name, value: 'yes', label, checked: values[name] === 'yes' })
  const known = [...new Set([...tags, ...(values.tag ? [values.tag] : [])])]
  const guests = [
    { value: '', text: 'All guests' },
    ...known.map((tag) => ({ value: tag, text: `With the tag ${tag}` })),
  ]
  const cluster = clusterField(site)
  const end = html`<form method="post" action="${paths.updatesOf('schedule')}">${cluster}${button({ text: 'End the schedule…', name: 'day', value: 'off' })}</form>`
  return html`<form method="post" action="${paths.updatesOf('schedule')}" class="backup-form">${cluster}
${select(id('tag'), 'tag', SCHEDULE_LABELS.tag, guests, values.tag)}${select(id('packages'), 'packages', SCHEDULE_LABELS.packages, PACKAGE_CHOICES, values.packages)}
${select(id('day'), 'day', SCHEDULE_LABELS.day, DAY_CHOICES, values.day)}${select(id('hour'), 'hour', `${SCHEDULE_LABELS.hour} (after your backup jobs)`, HOURS, values.hour)}
${number('hours', 'No update begins later')}${number('waitDays', 'So that others find a bad version first')}
${number('probationHours', 'How long the snapshot stays')}
<div class="boxes">${box('images', 'Also update Docker images')}${box('applications', 'Also run the updaters of community scripts')}${box('reboot', 'Reboot a guest if its update needs that')}</div>
<div class="steps">${button({ text: 'Save schedule…', kind: 'primary' })}</div></form>${schedule ? end : ''}`
}

const stateWords = ({ whyPaused, isRunning, next }: ScheduleState): string => {
  if (whyPaused) return `The schedule is paused. ${shown(whyPaused)}`
  if (isRunning) return 'A run is under way.'
  return next ? `The next run begins on ${next.text}.` : ''
}

const lackingLines = ({ lacking }: ScheduleState): string[] =>
  lacking.map(({ vmid, name, lack }) => `${vmid} ${shown(name, '')}: ${shown(lack)}.`)

export const scheduleHtml = (site: SiteId, state: ScheduleState, mayAct: boolean): Html => {
  const { sentence, words, whyPaused, isRunning, last } = state
  const lacking = lackingLines(state)
  const sign = whyPaused ? glyph('attention') : isRunning ? glyph('working') : ''
  const more =
    lacking.length > MOST_LACKING ? html`<li>… and ${lacking.length - MOST_LACKING} more</li>` : ''
  const below = html`${state.schedule ? html`<p class="note">${sign} ${stateWords(state)}</p>` : ''}${
    lacking.length > 0
      ? html`<details><summary>Guests that do not take part (${lacking.length})</summary><ul>${lacking.slice(0, MOST_LACKING).map((line) => html`<li>${line}</li>`)}${more}</ul></details>`
      : ''
  }${last ? html`<details><summary>${last.when}: ${shown(last.subject)}</summary><p class="report">${last.text}</p></details>` : ''}`
  return scheduleLine({
    // Without the form, the other bounds would be shown nowhere.
    sentence: `${site ? `${site}: ` : ''}${mayAct ? sentence : words}`,
    form: mayAct ? formOf(site, state) : undefined,
    below,
  })
}

export const scheduleLines = (state: ScheduleState): string[] => [
  `${shown(state.words)} ${stateWords(state)}`.trim(),
  ...lackingLines(state).map((line) => `Left out: ${line}`),
  ...(state.last ? [`${state.last.when}: ${shown(state.last.subject)}`] : []),
]

export const scheduleJson = ({
  schedule,
  next,
  isRunning,
  whyPaused,
  lacking,
  last,
}: ScheduleState) => {
  if (!schedule) return null
  const { coversZfs: _zfs, coversCompose: _compose, coversOthers: _others, ...bounds } = schedule
  return {
    ...bounds,
    applications: schedule.applications ?? false,
    tag: schedule.tag ?? null,
    approvedAt: iso(schedule.approvedAt),
    nextRun: next ? iso(next.at) : null,
    running: isRunning,
    paused: whyPaused ?? null,
    leftOut: lacking.map(({ vmid, lack }) => ({ vmid, reason: lack })),
    last: last ? { at: iso(last.at), subject: last.subject, text: last.text } : null,
  }
}
