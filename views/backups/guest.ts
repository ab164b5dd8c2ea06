/** `/backups/:vmid`: the backups of one guest, and what can be done with them. */
import { html } from 'hono/html'
import { bytes, count, DASH } from '../../lib/base/format.ts'
import { type BackupAction, paths } from '../../lib/base/urls.ts'
import { jobStatus } from '../../lib/cluster/backups/condition.ts'
import type { Restorable } from '../../lib/cluster/backups/restorable.ts'
import type { BackupJob } from '../../lib/cluster/proxmox/types.ts'
import type { RestoreTest } from '../../lib/cluster/state/past.ts'
import type { BackupState } from '../../lib/cluster/state/types.ts'
import { storedPanel } from '../checks/form.ts'
import { type Got, gotPanel } from '../cluster/loaded.ts'
import { head, type PageBody, pairLines, pairs } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { button, linkButton } from '../components/button.ts'
import { field } from '../components/field.ts'
import { iso, isoOr } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { USUAL_RELOAD_S } from '../live/reloading.ts'
import { actionForm, backingUp, backUpForm, LABELS, named, select, skipTicks } from './forms.ts'
import {
  nextWords,
  restorableJson,
  SAVED_STATE,
  type Scheduled,
  testJson,
  testWords,
} from './model.ts'

export type ListedBackup = {
  volid: string
  storage: string
  /** ms */
  at: number
  size: number | undefined
  state: 'complete' | 'verified' | 'corrupt' | 'unfinished'
  isProtected: boolean
  /** Jarvis made it before a restore, so it usually holds a fault. */
  isSavedState: boolean
  /** It is known to be of another guest with this VMID. */
  isForeign: boolean
  /** It is on a backup server, which lists its files. */
  hasFiles: boolean
}

export type GuestBackupsPage = Scheduled & {
  now: number
  timeZone: string
  ref: string
  /** Undefined if the guest was deleted. */
  name: string | undefined
  /** Both are undefined for a deleted guest, and until the backups were listed. */
  state: BackupState | undefined
  restorable: Restorable | undefined
  /** The newest first, and the storages that could not be read. */
  backups: Got<{ found: ListedBackup[]; unread: string[] }>
  tests: readonly RestoreTest[]
  /** Those that could take it. */
  jobs: readonly BackupJob[]
  /** The incident of a line of jobs.cfg that Proxmox cannot read. */
  jobsIncident?: number | undefined
  /** For disks. */
  storages: readonly string[]
  checks: readonly string[]
  mayAct: boolean
  isAdmin: boolean
}

/** Columns that a phone leaves out. */
const MINOR = { class: 'minor', headClass: 'minor' }
const MOST_SHOWN = 200
const PERIODS = ['last', 'daily', 'weekly', 'monthly'] as const
const titleOf = ({ ref, name }: GuestBackupsPage): string => `${ref} ${shown(name, '(deleted)')}`

const stateWords = ({ state, isSavedState, isForeign }: ListedBackup): string => {
  if (isForeign) return `of another guest, ${state}`
  if (!isSavedState) return state
  return state === 'corrupt' || state === 'unfinished' ? `${SAVED_STATE}, ${state}` : SAVED_STATE
}

const testOf = ({ tests }: GuestBackupsPage, { volid }: ListedBackup) =>
  tests.find(({ backup, outcome }) => backup === volid && outcome !== 'not-run')

const tableOf = (m: GuestBackupsPage) =>
  createTable<ListedBackup>({
    class: 'plain backup-list',
    columns: [
      { key: 'taken', head: 'Taken', isRowHead: true, text: ({ at }) => whenOf(at, m) },
      { key: 'storage', head: 'Storage', ...MINOR, text: ({ storage }) => shown(storage) },
      {
        key: 'size',
        ...MINOR,
        head: 'Size',
        text: ({ size, state }) => (state === 'unfinished' ? DASH : bytes(size)),
      },
      {
        key: 'state',
        head: 'State',
        most: 50,
        text: (one) => `${stateWords(one)}${one.isProtected ? ', protected' : ''}`,
      },
      {
        key: 'test',
        head: 'Restore test',
        most: 50,
        text: (one) => testWords(testOf(m, one), m.now),
      },
      {
        key: 'files',
        head: 'Files',
        isHeadHidden: true,
        align: 'right',
        html: ({ at, volid, hasFiles, state }) =>
          hasFiles && m.isAdmin && state !== 'unfinished'
            ? linkButton({
                text: 'Files',
                label: `Files of ${whenOf(at, m)}`,
                href: paths.backupFiles(m.ref, volid),
              })
            : '',
      },
      { key: 'volume', head: 'Volume', most: 200, text: ({ volid }) => shown(volid), html: false },
    ],
  })

const factsOf = (m: GuestBackupsPage): [string, string][] => {
  const [last] = m.tests
  // After a search it is not the newest backup.
  const which = last?.backupAt ? ` (backup of ${whenOf(last.backupAt, m)})` : ''
  return [
    ['Restorable', m.restorable?.text ?? DASH],
    ['Next run', m.name === undefined ? DASH : nextWords(m.state, m.now)],
    ['Left out', m.leftOut ? m.leftOut.join(', ') || 'nothing' : DASH],
    [
      'Last restore test',
      last ? `${testWords(last, m.now)}${which}: ${shown(last.text)}` : 'never',
    ],
  ]
}

const submit = (ref: string, action: BackupAction, text: string, kind = ''): Html =>
  html`<button class="btn ${kind}" formaction="${paths.backupAction(ref, action)}" data-asks>${text}</button>`

const restoreForm = (m: GuestBackupsPage, found: readonly ListedBackup[]): Html => {
  const { ref } = m
  const tellTest = (one: ListedBackup): string | undefined => {
    const { outcome, proof } = testOf(m, one) ?? {}
    return outcome === 'passed' && proof !== 'checks' ? 'its copy started' : outcome
  }
  const choices = found.map((one) => ({
    value: one.volid,
    text: [
      whenOf(one.at, m),
      one.storage,
      (!one.isSavedState && !one.isForeign && tellTest(one)) || stateWords(one),
    ].join(', '),
  }))
  const own = found.filter((one) => !one.isSavedState && !one.isForeign)
  const good =
    own.find(({ at }) => at === m.restorable?.from) ??
    own.find((one) => one.state !== 'corrupt' && testOf(m, one)?.outcome !== 'failed')
  const chosen = (good ?? own[0])?.volid
  // A browser would choose the first.
  if (!chosen) choices.unshift({ value: '', text: 'Choose one' })
  return html`<form method="post" action="${paths.backupAction(ref, 'restore')}" class="backup-form">${select('restore-backup', 'backup', 'Backup', choices, chosen)}${select('restore-storage', 'storage', 'Storage for the new guest or copy', [{ value: '', text: 'where its disks were' }, ...m.storages.map(named)])}${skipTicks('restore', m.checks, [])}
<div class="steps">${
    // Enter in a field presses the first button, so that is the one that changes nothing.
    m.name === undefined
      ? submit(ref, 'restore', 'Restore', 'primary')
      : html`${submit(ref, 'test', 'Test', 'primary')}${submit(ref, 'restore', 'Restore beside it')}${submit(ref, 'restore-over', 'Restore over it…', 'danger')}`
  }</div>
<p class="note">A new guest stays stopped, with its network cards disconnected.${m.name === undefined ? '' : ' A restore over the guest needs an approval, and saves its present state first.'}</p></form>`
}

const pruneForm = ({ ref }: GuestBackupsPage, found: readonly ListedBackup[]): Html => {
  const storages = [...new Set(found.map(({ storage }) => storage))]
  return html`<form method="post" action="${paths.backupAction(ref, 'prune')}" class="backup-form">${select('prune-storage', 'storage', 'Storage', storages.map(named))}${PERIODS.map((name) => field({ id: `prune-${name}`, name, label: LABELS[name] }))}
<div class="steps">${button({ text: 'Preview…' })}</div><p class="note">Without a number, the retention of the storage counts. The last good backup always stays.</p></form>`
}

const jobForm = ({ ref, jobs, jobsIncident }: GuestBackupsPage): Html => {
  if (jobsIncident)
    return html`<p class="note">Proxmox cannot read all of its backup jobs. <a href="${paths.incident(jobsIncident)}">Correct jobs.cfg</a> first, because a change of any job would delete what it cannot read.</p>`
  if (jobs.length === 0)
    return html`<p class="note">No backup job can take it. Create one in Proxmox under Datacenter, Backup.</p>`
  const choices = jobs.map(({ id, schedule, storage = 'local' }) => ({
    value: id,
    text: `${schedule ?? id} to ${storage}`,
  }))
  return html`<form method="post" action="${paths.backupAction(ref, 'add-to-job')}" class="backup-form">${select('backup-job', 'job', 'Backup job', choices)}<div class="steps">${button({ text: 'Add to this job…', kind: 'primary' })}</div></form>`
}

const explainFiles = ({ isAdmin }: GuestBackupsPage, found: readonly ListedBackup[]): Html | '' =>
  isAdmin && found.some(({ hasFiles }) => !hasFiles)
    ? html`<p class="note">Only a backup on a Proxmox Backup Server can be browsed. To get a file out of any other backup, restore it as a new guest, and copy the file from there.</p>`
    : ''

const unreadWords = (unread: readonly string[]): string =>
  unread.length > 0 ? `Could not be read: ${shown(unread.join(', '))}.` : ''

export const guestBackupsPage = (m: GuestBackupsPage): PageBody => {
  const { ref, mayAct } = m
  const title = titleOf(m)
  const exists = m.name !== undefined
  const found = (m.backups.value?.found ?? [])
    .filter(({ state }) => state !== 'unfinished')
    .slice(0, MOST_SHOWN)
  const steps = html`<div class="steps">${m.isRunning ? backingUp() : mayAct ? backUpForm(ref, title, paths.guestBackups(ref)) : ''}${
    mayAct && found.length > 0
      ? actionForm(ref, 'find', { text: 'Find the newest that works' })
      : ''
  }${linkButton({ text: 'View guest', href: paths.guest(ref) })}</div>`
  const list = gotPanel(m.backups, {
    ...{ id: 'list', title: 'Backups', now: m.now },
    count: (read) => String(read.found.length),
    body: (read) =>
      html`${read.found.length > 0 ? tableOf(m).html(read.found.slice(0, MOST_SHOWN)) : html`<p class="empty">No backup was found.</p>`}${explainFiles(m, read.found)}${read.unread.length > 0 ? html`<p class="note">${unreadWords(read.unread)}</p>` : ''}`,
  })
  const canUse = mayAct && found.length > 0
  return {
    reloadS: USUAL_RELOAD_S,
    title: `Backups of ${title}`,
    assets: ['backups.css'],
    body: html`${head([{ text: 'Backups', href: paths.backups() }, { text: title }], { title })}
${exists ? storedPanel('state', 'State', html`${pairs(factsOf(m))}${steps}`) : ''}${
  exists && mayAct && (m.state?.uncovered || m.state?.job?.isOff)
    ? storedPanel('schedule', 'Schedule', jobForm(m))
    : ''
}${canUse ? storedPanel('restore', 'Restore', restoreForm(m, found)) : ''}${list}${
  canUse && exists ? storedPanel('prune', 'Prune', pruneForm(m, found)) : ''
}`,
  }
}

const summarise = (m: GuestBackupsPage, found: readonly ListedBackup[]): string => {
  const own = found.filter(({ isForeign }) => !isForeign)
  const oldest = own.at(-1)
  if (!oldest) return 'No backup of it was found.'
  return `It has ${count(own.length, 'backup')}. The oldest: ${whenOf(oldest.at, m)}, ${stateWords(oldest)}.`
}

export const guestBackupsText = (m: GuestBackupsPage): string => {
  const { value, error } = m.backups
  const table = value?.found.length ? tableOf(m).text(value.found) : []
  const list = value
    ? [summarise(m, value.found), ...table, unreadWords(value.unread)]
    : [error?.message]
  return [`Backups of ${titleOf(m)}`, ...pairLines(factsOf(m)), '', ...list].join('\n').trimEnd()
}

export const guestBackupsJson = (m: GuestBackupsPage) => ({
  guest: m.ref,
  name: m.name ?? null,
  restorable: m.restorable ? restorableJson(m.restorable) : null,
  job: m.state ? jobStatus(m.state) : null,
  nextRun: isoOr(m.state?.job?.nextRun),
  error: m.backups.error?.message ?? null,
  unread: m.backups.value?.unread ?? [],
  backups: (m.backups.value?.found ?? []).map((one) => ({
    volid: one.volid,
    storage: one.storage,
    at: iso(one.at),
    size: one.size ?? null,
    state: one.state,
    protected: one.isProtected,
    savedState: one.isSavedState,
    foreign: one.isForeign,
    test: testJson(testOf(m, one)),
  })),
})
