/** `/backup-servers`: the datastores, jobs and groups of each Proxmox Backup Server. */

import { html } from 'hono/html'
import { age, count, DASH, duration } from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { paths } from '../../lib/base/urls.ts'
import {
  contentsText,
  groupName,
  jobName,
  lastRunText,
  totalsOf,
  useText,
} from '../../lib/cluster/backups/words.ts'
import type {
  BackupGroup,
  BackupServerState,
  Datastore,
  PbsJob,
} from '../../lib/cluster/pbs/types.ts'
import type { Thresholds, ThresholdsOf } from '../../lib/incidents/thresholds.ts'
import { button } from '../components/button.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { meter } from '../components/meter.ts'
import { fold, panel, says } from '../components/panel.ts'
import { iso, isoOr } from '../components/panel-frame.ts'
import { domId, shown } from '../components/safe-text.ts'
import { type Column, createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'

export type ServersPage = {
  now: number
  servers: readonly BackupServerState[]
  thresholds: ThresholdsOf
  /** The labels of the actions that Jarvis runs on them now. */
  running: readonly string[]
  /** Whether the viewer may start it, and the token of Jarvis too. */
  mayRun(server: BackupServerState, what: Pick<PbsJob, 'kind' | 'store' | 'namespace'>): boolean
}

/** JSON has all of them. */
const MOST_GROUPS = 500
const FRESH_MS = 300_000
const SET_UP = 'jarvis setup --add backup-server'

const signColumn = <Row>(stateOf: (row: Row) => [StateSign, string]): Column<Row> => ({
  ...{ key: 'sign', head: 'State', isHeadHidden: true },
  html: (row) => glyph(...stateOf(row as Row)),
})

const nameColumn = <Row>(head: string, text: (row: Row) => string): Column<Row> => ({
  ...{ key: 'name', head, text },
  ...{ isRowHead: true, most: 60 },
})

const actionColumn = <Row>(form: (row: Row) => Html | ''): Column<Row> => ({
  ...{ key: 'action', head: 'Action', isHeadHidden: true, class: 'does' },
  html: (row) => form(row as Row),
})

const form = (action: string, fields: Record<string, string>, text: string, label: string): Html =>
  html`<form method="post" action="${action}">${Object.entries(fields).map(
    ([name, value]) => html`<input type="hidden" name="${name}" value="${value}">`,
  )}${button({ text, asks: true, label: `${text}: ${label}` })}</form>`

const CONDITIONS = {
  unmounted: 'not mounted',
  maintenance: 'in maintenance',
  'no-rights': 'no permission',
  failing: 'not readable',
}

const usageOf = ({ condition, why, use, isCache }: Datastore): string => {
  if (condition !== 'available') return `${CONDITIONS[condition]}${why ? `: ${why}` : ''}`
  const used = use ? `${isCache ? 'cache: ' : ''}${useText(use)}` : 'unknown'
  return why ? `${used}, ${why}` : used
}

const failedIn = ({ contents }: Datastore): number => totalsOf(contents?.groups ?? []).failed

const stateOfStore = (
  store: Datastore,
  { storageWarn, storageCrit }: Thresholds,
): [StateSign, string] => {
  const { condition, use, isCache, contents } = store
  if (condition === 'failing') return ['failed', 'not readable']
  if (condition !== 'available') return ['off', CONDITIONS[condition]]
  const share = use && !isCache ? use.used / use.total : 0
  if (share >= storageCrit) return ['failed', 'nearly full']
  if (contents?.groups.some(({ snapshots }) => snapshots?.newest?.verification === 'failed'))
    return ['failed', 'has failed backups']
  if (failedIn(store) > 0) return ['attention', 'has failed backups']
  return share >= storageWarn ? ['attention', 'filling up'] : ['well', 'available']
}

const storeMeter = ({ use }: Datastore, { storageWarn, storageCrit }: Thresholds): Html | '' =>
  use
    ? meter({ value: use.used / use.total, limit: storageWarn, crit: storageCrit, size: 'middle' })
    : ''

const storeTable = (m: ServersPage, server: BackupServerState) => {
  const thresholdsOf = ({ name }: Datastore): Thresholds =>
    m.thresholds(keyOf('backup-server', server.name, name))
  return createTable<Datastore>({
    class: 'plain pbs',
    columns: [
      signColumn((store) => stateOfStore(store, thresholdsOf(store))),
      nameColumn('Datastore', ({ name }) => name),
      {
        ...{ key: 'used', head: 'Used', text: usageOf, most: 120 },
        html: (store) =>
          html`${storeMeter(store, thresholdsOf(store))} ${usageOf(store as Datastore)}`,
      },
      { key: 'holds', head: 'Holds', text: ({ contents }) => contentsText(contents), most: 100 },
      actionColumn((store) =>
        failedIn(store) > 0 &&
        m.mayRun(server, { kind: 'verify', store: store.name, namespace: '' })
          ? form(
              paths.backupServerAction(server.name, 'verify'),
              { datastore: store.name },
              'Verify again',
              store.name,
            )
          : '',
      ),
    ],
  })
}

const RESULTS = { ok: 'well', warnings: 'attention', failed: 'failed' } as const

const nextOf = ({ schedule, nextRun }: PbsJob, now: number): string => {
  if (!schedule || nextRun === undefined) return schedule ?? 'no schedule'
  return `${schedule}, ${nextRun < now ? `due for ${age(nextRun, now)}` : `next in ${duration((nextRun - now) / 1000)}`}`
}

const jobTable = (m: ServersPage, server: BackupServerState) =>
  createTable<PbsJob>({
    class: 'plain pbs',
    // In a row with an id, static/live.js would replace the row with the answer to its form.
    id: () => '',
    columns: [
      signColumn(({ isRunning, last }) => {
        if (isRunning) return ['working', 'running']
        return last ? [RESULTS[last.result], last.result] : ['off', 'never run']
      }),
      nameColumn('Job', jobName),
      {
        ...{ key: 'about', head: 'On', most: 60 },
        text: ({ store, namespace, about }) =>
          `${store}${namespace && `/${namespace}`}${about && `, ${about}`}`,
      },
      { key: 'last', head: 'Last run', text: (job) => lastRunText(job, m.now), most: 100 },
      { key: 'next', head: 'Schedule', text: (job) => nextOf(job, m.now), most: 60 },
      actionColumn((job) =>
        !job.isRunning && m.mayRun(server, job)
          ? form(
              paths.backupServerAction(server.name, 'run'),
              { kind: job.kind, id: job.id },
              job.deletes ? 'Run…' : 'Run',
              jobName(job),
            )
          : '',
      ),
    ],
  })

const verificationOf = ({ snapshots }: BackupGroup): [StateSign, string] => {
  if (!snapshots) return ['unknown', 'not read yet']
  const { newest, failed } = snapshots
  if (!newest) return ['attention', 'no complete backup']
  if (newest.verification === 'failed') return ['failed', 'the newest failed']
  if (failed.length > 0) return ['attention', `${failed.length} older failed`]
  return newest.verification === 'ok'
    ? ['proven', 'verified']
    : ['off', 'the newest is not verified']
}

const groupTable = (now: number) =>
  createTable<BackupGroup>({
    class: 'plain pbs',
    id: () => '',
    columns: [
      signColumn(verificationOf),
      nameColumn('Group', (group) => shown(groupName(group))),
      {
        ...{ key: 'last', head: 'Last backup' },
        text: ({ snapshots }) =>
          snapshots?.newest ? `${age(snapshots.newest.at, now)} ago` : DASH,
      },
      { key: 'count', head: 'Snapshots', text: (group) => String(group.count), align: 'right' },
      { key: 'verified', head: 'Verification', text: (group) => verificationOf(group)[1] },
    ],
  })

/** Those with failures come first, so that a cut never hides them. */
const shownGroups = ({ contents }: Datastore): BackupGroup[] => {
  const isWell = ({ snapshots }: BackupGroup) => Number(!snapshots?.failed.length)
  return (contents?.groups ?? []).toSorted((a, b) => isWell(a) - isWell(b)).slice(0, MOST_GROUPS)
}

const groupsTitle = ({ name, contents }: Datastore): string => {
  const all = contents?.groups.length ?? 0
  return `${all > MOST_GROUPS ? `${MOST_GROUPS} of ` : ''}${count(all, 'group')} in ${name}`
}

const notesOf = ({ condition, failure, reading }: BackupServerState, now: number): string[] => [
  ...(condition === 'unread' ? ['Jarvis is reading it for the first time.'] : []),
  ...(condition === 'asleep' ? ['It is asleep.'] : []),
  ...(condition === 'failing' ? [`${failure?.text} ${failure?.next ?? ''}`] : []),
  ...(reading && condition !== 'online'
    ? [`This is its state of ${age(reading.at, now)} ago.`]
    : []),
  ...(reading?.missing ?? []).map(
    ({ hides, role, path }) => `The token does not see ${hides}: it lacks ${role} on ${path}.`,
  ),
]

const factsOf = ({ address, reading }: BackupServerState): string =>
  reading ? `${address}, version ${reading.version}` : address

const serverPanel = (m: ServersPage, server: BackupServerState): Html => {
  const { name, condition, reading } = server
  const { datastores = [], jobs = [] } = reading ?? {}
  const unread =
    ({ unread: 'loading', failing: 'error' } as const)[condition as string] ?? 'unknown'
  return panel({
    ...{ id: domId('server', name), title: name, count: factsOf(server) },
    state: reading ? (condition === 'online' ? 'fresh' : 'stale') : unread,
    ...{ at: reading?.at, now: m.now, limit: FRESH_MS },
    body: html`${notesOf(server, m.now).map((note) => html`<p class="note">${note}</p>`)}${
      datastores.length > 0 ? storeTable(m, server).html(datastores) : ''
    }${jobs.length > 0 ? jobTable(m, server).html(jobs) : ''}${datastores.map((store) =>
      store.contents?.groups.length
        ? html`<details class="groups"${failedIn(store) > 0 ? html` open` : ''}><summary>${groupsTitle(store)}</summary>${groupTable(m.now).html(shownGroups(store))}</details>`
        : '',
    )}`,
  })
}

const NONE = 'No backup server is connected.'

const nonePanel = (now: number): Html =>
  panel({
    ...{ id: 'none', title: 'Proxmox Backup Server', state: 'fresh', now },
    limit: Number.POSITIVE_INFINITY,
    body: says({
      first: NONE,
      rest: 'Jarvis can watch its datastores, verification, garbage collection and jobs.',
      step: html`<p class="next"><code>${SET_UP}</code></p>`,
    }),
  })

/** The end of the page Backups. It is folded while no server is connected. */
export const serversFold = (m: ServersPage): Html => {
  const running = m.running.map(
    (label) => html`<p role="status">${glyph('working')} Running: ${shown(label)}.</p>`,
  )
  const panels =
    m.servers.length > 0 ? m.servers.map((server) => serverPanel(m, server)) : nonePanel(m.now)
  const body = html`<div class="servers">${running}${panels}</div>`
  return fold('backup-servers', 'Backup servers', body, m.servers.length > 0)
}

const serverText = (m: ServersPage, server: BackupServerState): string => {
  const { datastores = [], jobs = [] } = server.reading ?? {}
  const blocks = [
    [`${server.name}  ${factsOf(server)}  ${server.condition}`, ...notesOf(server, m.now)],
    datastores.length > 0 ? storeTable(m, server).text(datastores) : [],
    jobs.length > 0 ? jobTable(m, server).text(jobs) : [],
    ...datastores.map((store) =>
      store.contents?.groups.length
        ? [groupsTitle(store), ...groupTable(m.now).text(shownGroups(store))]
        : [],
    ),
  ]
  return blocks.flatMap((lines) => (lines.length > 0 ? lines.join('\n') : [])).join('\n\n')
}

export const serversText = (m: ServersPage): string =>
  m.servers.map((server) => serverText(m, server)).join('\n\n') || `${NONE} Add one: ${SET_UP}`

const groupJson = ({ namespace, type, id, count, snapshots }: BackupGroup) => ({
  ...{ namespace, type, id, snapshots: count },
  lastBackup: isoOr(snapshots?.newest?.at),
  lastVerification: snapshots?.newest?.verification ?? null,
  verified: snapshots?.verified ?? null,
  failed: snapshots?.failed.map(iso) ?? null,
})

const storeJson = ({ name, condition, why, use, isCache, contents }: Datastore) => ({
  ...{ name, condition, why: why ?? null, isCache },
  usedBytes: use?.used ?? null,
  totalBytes: use?.total ?? null,
  namespaces: contents?.namespaces ?? null,
  groups: contents?.groups.map(groupJson) ?? null,
})

const jobJson = ({ kind, id, store, namespace, schedule, nextRun, isRunning, last }: PbsJob) => ({
  ...{ kind, id, datastore: store, namespace, isRunning },
  schedule: schedule ?? null,
  nextRun: isoOr(nextRun),
  lastRun: last ? { at: iso(last.at), result: last.result, text: last.text } : null,
})

export const serversJson = ({ now, servers }: ServersPage) => ({
  now: iso(now),
  servers: servers.map(({ name, address, condition, failure, reading }) => ({
    ...{ name, address, condition, at: isoOr(reading?.at) },
    error: failure?.text ?? null,
    version: reading?.version ?? null,
    missingRoles: reading?.missing.map(({ path, role }) => ({ path, role })) ?? [],
    datastores: reading?.datastores.map(storeJson) ?? null,
    jobs: reading?.jobs.map(jobJson) ?? null,
  })),
})
