/** `/backups`: for each guest, whether it can be got back. */

import { html } from 'hono/html'
import { age, count, DASH } from '../../lib/base/format.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import {
  isOnDisabledStorage,
  type Restorable,
  type RestorableAnswer,
} from '../../lib/cluster/backups/restorable.ts'
import type { RestoreTest } from '../../lib/cluster/state/past.ts'
import type { TestPlan } from '../../lib/jobs/backups/test-store.ts'
import { storedPanel } from '../checks/form.ts'
import { formLinks } from '../cluster/filters.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { linkButton } from '../components/button.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { isoOr } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { type Column, createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { USUAL_RELOAD_S } from '../live/reloading.ts'
import { backupJson } from '../panels/backups.ts'
import { type DeletedRow, deletedJson, deletedLines, deletedPanel } from './deleted.ts'
import { actionForm, backingUp, backUpForm } from './forms.ts'
import { nextWords, restorableJson, type Scheduled, testJson, testWords } from './model.ts'
import {
  NIGHTS,
  type Night,
  type NightEvidence,
  nightsBar,
  nightsLegend,
  nightsOf,
} from './nights.ts'
import { type SiteSchedule, schedulesHtml } from './schedule.ts'

export type GuestBackups = Scheduled &
  NightEvidence & {
    test: RestoreTest | undefined
    restorable: Restorable
    /** Set while the guest or one of its services is down. */
    outage: { incident: number | undefined } | undefined
  }

export type BackupsPage = {
  /** The backups of a site have never been read, so its guests are missing. */
  isUnread: boolean
  now: number
  timeZone: string
  guests: GuestBackups[]
  deleted: DeletedRow[]
  schedules: SiteSchedule[]
  mayAct: boolean
  /** Rows from this one on are on the page. */
  from: number
}

/** The worst first. */
const SIGNS: Record<RestorableAnswer, StateSign> = {
  none: 'failed',
  failed: 'failed',
  corrupt: 'attention',
  shared: 'attention',
  older: 'attention',
  old: 'attention',
  unknown: 'unknown',
  partly: 'attention',
  untested: 'unknown',
  tested: 'well',
  exempt: 'off',
}

/** Without an `id`: live.js would send the forms of such a row itself, and replace the row. */
type Row = {
  ref: string
  name: string
  answer: RestorableAnswer
  guest: GuestBackups
  /** Only on the page. */
  nights?: Night[]
  now: number
  mayAct: boolean
}

const rowsOf = (m: BackupsPage): Row[] => {
  const { guests, now, mayAct } = m
  const order = Object.keys(SIGNS)
  return guests
    .map((guest): Row => {
      const ref = guestRef(guest.state)
      const name = `${ref} ${shown(guest.state.name, '')}`.trim()
      return { ref, name, answer: guest.restorable.answer, guest, now, mayAct }
    })
    .sort((a, b) => order.indexOf(a.answer) - order.indexOf(b.answer))
}

/** A new backup would keep the fault. The incident comes first, because it knows the mildest step. */
const outageSteps = ({ ref, name, guest: { outage, restorable } }: Row): Html => {
  const look = outage?.incident
    ? linkButton({ text: 'View incident', href: paths.incident(outage.incident), kind: 'primary' })
    : linkButton({ text: 'View guest', href: paths.guest(ref) })
  const restore = linkButton({ text: 'Restore…', href: `${paths.guestBackups(ref)}#restore` })
  return html`${look}${restorable.answer === 'none' ? backUpForm(ref, name, paths.backups()) : restore}`
}

const fixOf = (row: Row): Html | '' => {
  const { ref, name, answer, mayAct } = row
  const { state, isRunning, outage } = row.guest
  if (isRunning) return backingUp()
  if (!mayAct || answer === 'exempt') return ''
  if (outage) return html`<div class="steps">${outageSteps(row)}</div>`
  const [newest] = state.points ?? []
  const cannotTest = newest && isOnDisabledStorage(state, newest)
  const first =
    cannotTest || ['none', 'failed', 'corrupt', 'older', 'old', 'unknown'].includes(answer)
      ? backUpForm(ref, name, paths.backups())
      : actionForm(ref, 'test', { text: 'Test', asks: true, label: `Test the backup: ${name}` })
  const add = {
    text: 'Add to a job',
    label: `Add to a job: ${name}`,
    href: `${paths.guestBackups(ref)}#schedule`,
  }
  return html`<div class="steps">${first}${state.uncovered ? linkButton(add) : ''}</div>`
}

const answerOf = ({ guest: { restorable, state, test, leftOut, outage }, now }: Row): Html => {
  const next = nextWords(state, now)
  const facts = [
    test && `Restore test: ${testWords(test, now)}`,
    state.last?.isVerified && state.last.at === restorable.from && 'Verified',
    leftOut?.length && `Left out: ${leftOut.join(', ')}`,
    state.job?.nextRun ? `Next run ${next}` : next.replace(/^./, (first) => first.toUpperCase()),
  ]
  return html`<p>${restorable.text}</p><p class="note">${facts.filter(Boolean).join(' · ')}</p>${outage ? html`<p>${glyph('failed')} The guest or one of its services is down.</p>` : ''}`
}

const inText = (key: string, head: string, text: (row: Row) => string): Column<Row> => ({
  key,
  head,
  text,
  most: 200,
  html: false,
})

const table = createTable<Row>({
  class: 'plain backup-rows',
  is: ({ answer }) => answer,
  columns: [
    {
      key: 'guest',
      head: 'Guest',
      isRowHead: true,
      text: ({ name }) => name,
      html: ({ answer, ref, name }) =>
        html`${glyph(SIGNS[answer])} <a href="${paths.guestBackups(ref)}">${name}</a>`,
    },
    {
      key: 'nights',
      head: `Last ${NIGHTS} nights`,
      class: 'last-nights',
      html: ({ nights = [] }) => nightsBar(nights),
    },
    {
      ...inText('answer', 'Restorable', ({ guest }) => guest.restorable.text),
      class: 'restorable',
      html: (row) => answerOf(row as Row),
    },
    inText('last', 'Last complete', ({ guest: { state }, now }) =>
      state.last ? `${age(state.last.at, now)} ago` : DASH,
    ),
    inText('verified', 'Verified', ({ guest: { state } }) =>
      state.last?.isVerified ? 'yes' : state.last ? 'no' : DASH,
    ),
    inText('test', 'Restore test', ({ guest, now }) => testWords(guest.test, now)),
    inText('left', 'Left out', ({ guest: { leftOut } }) =>
      leftOut ? leftOut.join(', ') || 'nothing' : DASH,
    ),
    inText('next', 'Next run', ({ guest, now }) => nextWords(guest.state, now)),
    {
      key: 'fix',
      head: 'Actions',
      isHeadHidden: true,
      class: 'fix',
      html: (row) => fixOf(row as Row),
    },
  ],
})

export const ROWS_ON_PAGE = 100

const summaryOf = ({ isUnread, guests }: BackupsPage, rows: readonly Row[]): string => {
  const isUnsure = isUnread || guests.some(({ isSure, state }) => !isSure || state.isIncomplete)
  const unsure = isUnsure ? ' Not every backup storage has been read.' : ''
  const having = (answer: RestorableAnswer) => rows.filter((row) => row.answer === answer).length
  const unknown = having('unknown') > 0 ? `, ${having('unknown')} not known` : ''
  return `${count(rows.length, 'guest')}: ${having('tested')} tested, ${having('none')} without a backup${unknown}.${unsure}`
}

export const planWords = (plan: TestPlan | undefined, whyPaused?: string): string =>
  plan
    ? `Every ${count(plan.everyDays, 'day')} from ${plan.hour}:00: ${plan.vmids?.join(', ') ?? 'every guest with a backup'}. Approved by ${shown(plan.approvedBy)}.${whyPaused ? ` The schedule is paused. ${shown(whyPaused)}` : ''}`
    : 'No schedule.'

export const backupsPage = (m: BackupsPage, servers: Html | '' = ''): PageBody => {
  const rows = rowsOf(m).sort((a, b) => Number(!a.guest.outage) - Number(!b.guest.outage))
  const next = m.from + ROWS_ON_PAGE
  const onPage = rows.slice(m.from, next).map((row) => ({ ...row, nights: nightsOf(row.guest, m) }))
  const list = html`<p class="note">${summaryOf(m, rows)}</p>${table.html(onPage)}${nightsLegend(onPage.flatMap(({ nights }) => nights))}${
    next < rows.length
      ? html`<div class="steps">${linkButton({ text: `${rows.length - next} more`, href: `${paths.backups()}?from=${next}` })}</div>`
      : ''
  }`
  return {
    reloadS: USUAL_RELOAD_S,
    title: 'Backups',
    assets: ['backups.css', 'backup-servers.css'],
    body: html`${head([], { title: 'Backups' })}
${schedulesHtml(m.schedules, m.mayAct)}${storedPanel('restorable', 'Can I get it back?', list)}${deletedPanel(m)}${servers}
${formLinks([
  { text: 'text', href: `${paths.backups()}?as=text` },
  { text: 'JSON', href: `${paths.backups()}?as=json` },
])}`,
  }
}

export const backupsText = (m: BackupsPage): string => {
  const rows = rowsOf(m)
  return [
    summaryOf(m, rows),
    ...table.text(rows),
    '',
    ...m.schedules.map(({ plan, whyPaused }) => `Restore tests: ${planWords(plan, whyPaused)}`),
    ...deletedLines(m),
  ].join('\n')
}

export const backupsJson = (m: BackupsPage) => ({
  guests: rowsOf(m).map(({ guest, answer }) => {
    const { vmid, name, last, count: kept, uncovered, job } = backupJson(guest.state)
    return {
      guest: guestRef(guest.state),
      vmid,
      name,
      last,
      kept,
      uncovered,
      job,
      answer,
      restorable: restorableJson(guest.restorable),
      verified: guest.state.last?.isVerified === true,
      test: testJson(guest.test),
      leftOut: guest.leftOut ? [...guest.leftOut] : null,
      nextRun: isoOr(guest.state.job?.nextRun),
    }
  }),
  deleted: m.deleted.map(deletedJson),
  schedules: m.schedules.flatMap(({ site, plan }) =>
    plan
      ? {
          site: site ?? null,
          everyDays: plan.everyDays,
          hour: plan.hour,
          vmids: plan.vmids ?? null,
        }
      : [],
  ),
})
