/** `/backups`: for each guest, whether it can be got back. */

import { html } from 'hono/html'
import type { Answer, Restorable } from '../../lib/base/backups/restorable.ts'
import { age, count, DASH } from '../../lib/base/format.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { BackupState } from '../../lib/cluster/state/types.ts'
import type { RestoreTest } from '../../lib/problems/history.ts'
import type { TestPlan } from '../../lib/restores/test-store.ts'
import { storedPanel } from '../checks/form.ts'
import { formLinks } from '../cluster/filters.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button, linkButton } from '../components/button.ts'
import { field } from '../components/field.ts'
import { glyph, type State } from '../components/icons.ts'
import { isoOr } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { updating } from '../live/updating.ts'
import { backupJson } from '../panels/backups.ts'
import { type DeletedRow, deletedJson, deletedLines, deletedPanel } from './deleted.ts'
import {
  actionForm,
  backingUp,
  backUpForm,
  faultOf,
  LABELS,
  named,
  type Refused,
  SKIP_HINT,
  select,
} from './forms.ts'
import { nextWords, restorableJson, type Scheduled, testJson, testWords } from './model.ts'

export type GuestBackups = Scheduled & {
  state: BackupState
  /** All backup storages of its site were read. */
  isSure: boolean
  test: RestoreTest | undefined
  restorable: Restorable
}

export type SiteSchedule = {
  site: string | undefined
  name: string
  plan: TestPlan | undefined
  whyPaused?: string | undefined
  storages: string[]
}

export type BackupsPage = {
  /** The backups of a site have never been read, so its guests are missing. */
  isUnread: boolean
  now: number
  guests: GuestBackups[]
  deleted: DeletedRow[]
  schedules: SiteSchedule[]
  mayAct: boolean
  /** Rows from this one on are on the page. */
  from: number
  refused?: Refused | undefined
}

/** The worst first. */
const SIGNS: Record<Answer, State> = {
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
  answer: Answer
  guest: GuestBackups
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

const fixOf = ({
  ref,
  name,
  answer,
  guest: { state, isRunning },
  mayAct,
}: Pick<Row, 'ref' | 'name' | 'answer' | 'mayAct'> & {
  guest: { state: Pick<BackupState, 'uncovered'>; isRunning: boolean }
}): Html | '' => {
  if (isRunning) return backingUp()
  if (!mayAct || answer === 'exempt') return ''
  const first = ['none', 'failed', 'corrupt', 'older', 'old', 'unknown'].includes(answer)
    ? backUpForm(ref, name, paths.backups())
    : actionForm(ref, 'test', { text: 'Test', label: `Test the backup: ${name}` })
  const add = {
    text: 'Add to a job',
    label: `Add to a job: ${name}`,
    href: `${paths.guestBackups(ref)}#schedule`,
  }
  return html`<div class="steps">${first}${state.uncovered ? linkButton(add) : ''}</div>`
}

/** On a phone each cell carries its head. */
const labelled = (key: string, title: string, text: (row: Row) => string) => ({
  key,
  head: title,
  text,
  most: 200,
  html: (row: unknown) =>
    html`<span class="label" aria-hidden="true">${title}</span>${text(row as Row)}`,
})

const table = createTable<Row>({
  class: 'plain backup-rows',
  is: ({ answer }) => answer,
  columns: [
    {
      ...{ key: 'guest', head: 'Guest', isRowHead: true, text: (row: Row) => row.name },
      html: ({ answer, ref, name }) =>
        html`${glyph(SIGNS[answer])} <a href="${paths.guestBackups(ref)}">${name}</a>`,
    },
    labelled('answer', 'Restorable', ({ guest }) => guest.restorable.text),
    labelled('last', 'Last complete', ({ guest: { state }, now }) =>
      state.last ? `${age(state.last.at, now)} ago` : DASH,
    ),
    labelled('verified', 'Verified', ({ guest: { state } }) =>
      state.last?.isVerified ? 'yes' : state.last ? 'no' : DASH,
    ),
    labelled('test', 'Restore test', ({ guest, now }) => testWords(guest.test, now)),
    labelled('left', 'Left out', ({ guest: { leftOut } }) =>
      leftOut ? leftOut.join(', ') || 'nothing' : DASH,
    ),
    labelled('next', 'Next run', ({ guest, now }) => nextWords(guest.state, now)),
    { key: 'fix', head: 'Actions', isHeadHidden: true, class: 'fix', html: fixOf },
  ],
})

export const ROWS_ON_PAGE = 100

const summaryOf = ({ isUnread, guests }: BackupsPage, rows: readonly Row[]): string => {
  const isUnsure = isUnread || guests.some(({ isSure, state }) => !isSure || state.isIncomplete)
  const unsure = isUnsure ? ' Not every backup storage has been read.' : ''
  const having = (answer: Answer) => rows.filter((row) => row.answer === answer).length
  const unknown = having('unknown') > 0 ? `, ${having('unknown')} not known` : ''
  return `${count(rows.length, 'guest')}: ${having('tested')} tested, ${having('none')} without a backup${unknown}.${unsure}`
}

export const planWords = (plan: TestPlan | undefined, whyPaused?: string): string =>
  plan
    ? `Every ${count(plan.everyDays, 'day')} from ${plan.hour}:00: ${plan.vmids?.join(', ') ?? 'every guest with a backup'}. Approved by ${shown(plan.approvedBy)}.${whyPaused ? ` The schedule is paused. ${shown(whyPaused)}` : ''}`
    : 'No schedule.'

const scheduleForm = (
  { site, plan, storages }: SiteSchedule,
  refused: Refused | undefined,
): Html => {
  const form = `schedule-${site ?? ''}`
  const values: Refused['typed'] =
    refused?.form === form
      ? refused.typed
      : {
          everyDays: String(plan?.everyDays ?? 30),
          hour: String(plan?.hour ?? 5),
          vmids: plan?.vmids?.join(', '),
          storage: plan?.storage,
          skip: plan?.skip.join(', '),
        }
  const input = (name: keyof typeof LABELS, hint: string) =>
    field({ id: `${form}-${name}`, name, label: LABELS[name], hint, value: values[name] })
  return html`<form method="post" action="${paths.backupSchedule()}" class="backup-form">${faultOf(refused, form)}
${site ? html`<input type="hidden" name="cluster" value="${site}">` : ''}${input('everyDays', '0 ends the schedule')}${input('hour', '0 to 23; after your backup jobs')}
${input('vmids', 'Such as 100, 302. Empty: all')}${select(`${form}-storage`, 'storage', 'Storage for the copies', [{ value: '', text: 'that of each guest' }, ...storages.map(named)], values.storage)}
${input('skip', SKIP_HINT)}<div class="steps">${button({ text: 'Save schedule…', kind: 'primary' })}</div></form>`
}

const schedulesOf = ({ schedules, mayAct, refused }: BackupsPage): Html =>
  html`<p class="note">A test restores the newest backup into a copy without network, runs the checks of the guest in it, and deletes it.</p>
${schedules.map((one) => html`<p>${schedules.length > 1 ? `${shown(one.name)}: ` : ''}${planWords(one.plan, one.whyPaused)}</p>${mayAct ? scheduleForm(one, refused) : ''}`)}`

export const backupsPage = (m: BackupsPage): PageBody => {
  const rows = rowsOf(m)
  const next = m.from + ROWS_ON_PAGE
  const list = html`<p class="note">${summaryOf(m, rows)}</p>${table.html(rows.slice(m.from, next))}${
    next < rows.length
      ? html`<div class="steps">${linkButton({ text: `${rows.length - next} more`, href: `${paths.backups()}?from=${next}` })}</div>`
      : ''
  }`
  return {
    title: 'Backups',
    assets: ['backups.css'],
    body: html`${head([], { title: 'Backups' })}
${storedPanel('restorable', 'Can I get it back?', list)}${deletedPanel(m)}${storedPanel('tests', 'Restore tests', schedulesOf(m))}
${updating('backups', `${paths.backups()}?from=${m.from}`, '#restorable')}${formLinks([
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
