/** The newest backup of each guest, and guests without one. */

import { html } from 'hono/html'
import { age, bytes, count, DASH } from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { guestFields, guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import {
  areBackupsListed,
  type BackupCondition,
  backupCondition,
  isNeverBackedUp,
  type JobStatus,
  jobStatus,
  jobWords,
  type Standard,
} from '../../lib/cluster/backups/condition.ts'
import { partsOf } from '../../lib/cluster/sites/rows.ts'
import type { BackupState, ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { listed } from '../components/labels.ts'
import { further, iso, jsonOf, named, section, textOf } from '../components/panel-frame.ts'
import { frameOf } from '../components/panel-state.ts'
import { domId, shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Model, Panel, PanelData } from './types.ts'

export type BackupRow = {
  id: string
  vmid: string
  name: string
  node: string
  is: BackupCondition | 'exempt'
  last: string
  iso: string
  storage: string
  size: string
  count: string
  job: string
  isUncovered: boolean
  source: BackupState
}

/** `mention`: a sentence about guests that were never backed up. */
export type BackupsModel = Model<BackupRow> & { mention: string | undefined }

const model = (snapshot: ClusterSnapshot, extra: PanelData): BackupsModel => {
  const { backups: part } = snapshot.parts
  const sure =
    (snapshot.sites ?? [snapshot]).every(({ parts }) => areBackupsListed(parts.backups)) &&
    !part.failure &&
    !snapshot.backups.some((b) => b.isIncomplete && !b.last)
  // Environments are rebuilt from their file, so they need no backup.
  const disposable = new Set(snapshot.guests.filter((g) => extra.isEnvironment?.(g)).map(guestRef))
  const rows = snapshot.backups
    .map((b) => rowOf(b, standardOf(snapshot, b, extra)))
    .map((row) => (disposable.has(row.vmid) && row.is !== 'kept' ? exempted(row) : row))
    .sort((a, b) => urgency.indexOf(a.is) - urgency.indexOf(b.is))
  const bare = rows.filter((r) => ['never', 'missed', 'old'].includes(r.is)).length
  const never = rows.filter((r) => r.is === 'never').map((r) => r.vmid)
  const mention =
    never.length > 0
      ? `${listed(never)} ${never.length === 1 ? 'has' : 'have'} never been backed up.`
      : undefined
  return {
    rows,
    mention,
    frame: frameOf({
      name: 'backups',
      title: 'Backups',
      part,
      moment: extra,
      rows: rows.length,
      count:
        bare > 0
          ? `${bare} of ${count(rows.length, 'guest')} without a recent one`
          : `${count(rows.length, 'guest')}${sure && rows.length > 0 && rows.every((r) => r.is !== 'unknown') ? `, each has a recent one${disposable.size > 0 ? ' or needs none' : ''}` : ''}`,
      empty: 'No guests.',
      notes: [
        mention,
        !sure &&
          part.at !== undefined &&
          'Not every backup storage can be read: there may be more backups.',
      ],
    }),
  }
}

/** What the backups of this guest are measured by. */
export const standardOf = (
  snapshot: ClusterSnapshot,
  state: BackupState,
  { now, thresholds }: Pick<PanelData, 'now' | 'thresholds'>,
): Standard => ({
  now,
  backupDays: thresholds(keyOf('guest', guestRef(state))).backupDays,
  part: partsOf(snapshot, state.site).backups,
})

const urgency: BackupRow['is'][] = ['never', 'missed', 'old', 'unknown', 'kept', 'exempt']

const exempted = (row: BackupRow): BackupRow => ({
  ...row,
  is: 'exempt',
  job: row.isUncovered ? 'environment' : row.job,
  isUncovered: false,
})

/** The column is narrow, and its head says what these are about. */
const SHORT_JOB_WORDS: Partial<Record<JobStatus, string>> = {
  scheduled: 'scheduled',
  none: 'not scheduled',
  unknown: 'unknown',
}

const rowOf = (b: BackupState, standard: Standard): BackupRow => ({
  id: domId('backup', guestRef(b)),
  vmid: guestRef(b),
  name: shown(b.name, guestRef(b)),
  node: shown(b.node),
  is: backupCondition(b, standard),
  last: b.last
    ? `${age(b.last.at, standard.now)} ago`
    : isNeverBackedUp(standard.part, b)
      ? 'never'
      : 'none found',
  iso: b.last ? iso(b.last.at) : '',
  storage: b.last ? shown(b.last.storage) : DASH,
  size: bytes(b.last?.size),
  count: areBackupsListed(standard.part) || b.count > 0 ? String(b.count) : DASH,
  job: SHORT_JOB_WORDS[jobStatus(b)] ?? jobWords(b),
  isUncovered: b.uncovered || jobStatus(b) === 'off',
  source: b,
})

const signs: Record<BackupRow['is'], [StateSign, string]> = {
  kept: ['well', 'recent'],
  missed: ['attention', 'missed a run'],
  old: ['attention', 'old'],
  never: ['attention', 'none'],
  unknown: ['unknown', 'not known'],
  exempt: ['off', 'environment, needs none'],
}

const table = createTable<BackupRow>({
  class: 'plain backups',
  isHeadHidden: true,
  is: (r) => r.is,
  columns: [
    { key: 'sign', head: 'State', class: 'sign', html: (r) => glyph(...signs[r.is]) },
    { key: 'id', head: 'ID', class: 'id', text: (r) => r.vmid, align: 'right' },
    {
      key: 'name',
      head: 'Name',
      isRowHead: true,
      text: (r) => r.name,
      html: (r) => html`<a href="${paths.guest(r.vmid)}">${named(r.name)}</a>`,
    },
    { key: 'node', head: 'Node', text: (r) => r.node, html: false },
    {
      key: 'last',
      head: 'Last',
      class: 'is',
      text: (r) => r.last,
      html: (r) => (r.iso ? html`<time datetime="${r.iso}">${r.last}</time>` : r.last),
    },
    {
      key: 'storage',
      head: 'Storage',
      class: 'where',
      text: (r) => r.storage,
      html: (r) => named(r.storage),
    },
    {
      key: 'size',
      head: 'Size',
      class: 'right',
      text: (r) => r.size,
      align: 'right',
      html: (r) => html`<span class="fig">${r.size}</span>`,
    },
    { key: 'kept', head: 'Kept', text: (r) => r.count, align: 'right', html: false },
    {
      key: 'schedule',
      head: 'Schedule',
      class: (r) => `job${r.isUncovered ? ' warn' : ''}`,
      text: (r) => r.job,
    },
  ],
})

/** Rows of the HTML. Text and JSON have all. */
const MOST_ROWS = 50

const restOf = (total: number) =>
  total > MOST_ROWS
    ? html`<p class="note">The ${MOST_ROWS} most urgent of ${total}. See all in the <a href="${paths.guests()}">list of guests</a> or <a href="${paths.panel('backups', 'txt')}">as text</a>.</p>`
    : ''

export const backupJson = (b: BackupState) => ({
  ...guestFields(b),
  vmid: b.vmid,
  name: b.name,
  node: b.node,
  last: b.last ? { at: iso(b.last.at), storage: b.last.storage, size: b.last.size ?? null } : null,
  count: b.count,
  uncovered: b.uncovered,
  jobUnknown: b.isJobUnknown === true,
  job: jobStatus(b),
})

export const backups = {
  name: 'backups',
  title: 'Backups',
  topic: false,
  model,
  // On the page the rows and the headline already say it.
  html: (m) => {
    const notes = m.frame.notes.filter((n) => n !== m.mention)
    const body = html`${table.html(m.rows.slice(0, MOST_ROWS))}${restOf(m.rows.length)}`
    return section({ ...m.frame, notes }, body, {
      tools: further(m.rows.length, paths.guests(), 'guests'),
    })
  },
  row: table.row,
  text: (m) => textOf(m.frame, table.columns, m.rows),
  json: (m) =>
    jsonOf(
      m.frame,
      m.rows.map((r) => backupJson(r.source)),
    ),
} satisfies Panel<BackupsModel>
