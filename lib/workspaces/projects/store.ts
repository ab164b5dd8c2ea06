import type { Clock } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { isInFolder } from './paths.ts'
import type {
  ChangeKind,
  Coverage,
  FoundProject,
  HostScan,
  Project,
  ProjectChange,
  ProjectFacts,
  ProjectRisk,
} from './types.ts'

type Row = {
  id: number
  facts: string
  first_seen: number
  last_seen: number
  gone_at: number | null
}
type ChangeRow = Row & { change_id: number; kind: ChangeKind; at: number }

const COLUMNS = 'projects.id, facts, first_seen, last_seen, gone_at'
const MAX_SEARCH_WORDS = 8
const MAX_CHANGES = 5000
/** A host that reports other projects in every scan must not fill the disk. */
const MAX_PER_HOST = 2000
const KEEP_MS = 365 * 86_400_000

export type ProjectStore = ReturnType<typeof createProjectStore>

/** The ways in which work in this project could be lost. */
const risksOf = ({ git, backup }: ProjectFacts): ProjectRisk[] => [
  ...(git?.uncommitted || git?.stashes ? (['uncommitted'] as const) : []),
  ...(git?.unpushed ? (['unpushed'] as const) : []),
  ...(backup === 'no' ? (['no-backup'] as const) : []),
]

/** What the history records when a scan finds `now` where the registry has `before`. */
const changesBetween = (before: Project | undefined, now: ProjectFacts): ChangeKind[] => {
  if (!before || before.goneAt !== undefined) return ['new']
  const begun = risksOf(now).filter((risk) => !before.risks.includes(risk))
  return hasChanged(before, now) ? ['changed', ...begun] : begun
}

const hasChanged = (before: ProjectFacts, now: ProjectFacts) =>
  before.modifiedAt !== now.modifiedAt ||
  before.markers.join() !== now.markers.join() ||
  Boolean(before.git?.commit && now.git?.commit && before.git.commit !== now.git.commit)

/** The registry of projects with its history. */
export const createProjectStore = ({ db, clock }: { db: Db; clock: Clock }) => {
  const select = (where: string, params: (string | number)[] = []) =>
    db
      .all<Row>(`select ${COLUMNS} from projects where ${where}`, params)
      .map(toProject)
      .sort((a, b) => a.name.localeCompare(b.name) || a.id - b.id)
  const selectChanges = (where: string, value: number, most: number): ProjectChange[] =>
    db
      .all<ChangeRow>(
        `select ${COLUMNS}, c.id as change_id, kind, at
         from project_changes c join projects on projects.id = project_id
         where ${where} order by c.id desc limit ?`,
        [value, most],
      )
      .map((row) => ({ id: row.change_id, at: row.at, kind: row.kind, project: toProject(row) }))
  const addChange = (id: number, kind: ChangeKind) =>
    db.run('insert into project_changes (project_id, kind, at) values (?, ?, ?)', [
      id,
      kind,
      clock.now(),
    ])

  const save = ({ identity, readme, ...found }: FoundProject): number => {
    const [before] = select('identity = ?', [identity])
    // A guest can claim to see any storage, so only nodes update what another host has found.
    if (before && isElsewhere(before, found) && found.host.kind !== 'node') return before.id
    const facts = keepFirstHost(before, found)
    const stored = db.run(
      `insert into projects (identity, host_id, facts, readme, search_text, first_seen, last_seen)
       values (?1, ?2, ?3, ?4, ?5, ?6, ?6)
       on conflict (identity) do update
       set host_id = ?2, facts = ?3, readme = ?4, search_text = ?5, last_seen = ?6, gone_at = null`,
      [
        identity,
        facts.host.id,
        JSON.stringify(facts),
        readme,
        searchText(facts, readme),
        clock.now(),
      ],
    )
    const id = before?.id ?? stored.id
    for (const kind of changesBetween(before, facts)) addChange(id, kind)
    return id
  }
  const markGone = (hostId: string, isGone: (project: Project) => boolean) => {
    for (const { id } of select('host_id = ? and gone_at is null', [hostId]).filter(isGone)) {
      db.run('update projects set gone_at = ? where id = ?', [clock.now(), id])
      addChange(id, 'gone')
    }
  }

  return {
    /** The projects that exist, by name. */
    list: (): Project[] => select('gone_at is null'),
    find: (id: number): Project | undefined => select('id = ?', [id])[0],
    /** The beginning of a project's README; empty if it has none. */
    readme: (id: number): string =>
      db.first<{ readme: string }>('select readme from projects where id = ?', [id])?.readme ?? '',
    /**
     * Projects with every word in their path, host, languages, markers, description or README.
     * Matches in the name come first. `gone` searches those that no longer exist.
     */
    search(query: string, { gone = false, inReadmes = true } = {}): Project[] {
      const words = query.toLowerCase().split(/\s+/).filter(Boolean).slice(0, MAX_SEARCH_WORDS)
      const text = inReadmes
        ? 'search_text'
        : 'substr(search_text, 1, instr(search_text, char(10)))'
      const matches = words.map(() => ` and instr(${text}, ?)`).join('')
      const rank = ({ name }: Project) => words.filter((w) => name.toLowerCase().includes(w)).length
      return select(`gone_at is ${gone ? 'not null' : 'null'}${matches}`, words).sort(
        (a, b) => rank(b) - rank(a),
      )
    },
    /** Changes at or after `at` (ms), newest first. */
    changesSince: (at: number, most = MAX_CHANGES) => selectChanges('at >= ?', at, most),
    /** The last 100 changes of a project, newest first. */
    history: (id: number) => selectChanges('project_id = ?', id, 100),
    /** The last scan of each host. */
    scans: (): HostScan[] =>
      db
        .all<{ scan: string }>('select scan from project_scans order by host_id')
        .map(({ scan }) => JSON.parse(scan)),
    /**
     * Stores the scan of one host. What a complete scan has not found is gone, unless it is on a
     * network storage that was not mounted, or in a folder that could not be read.
     */
    record: (
      scan: HostScan,
      found: FoundProject[],
      coverage: Coverage = { shares: [], unread: [] },
    ): void =>
      db.tx(() => {
        const seen = new Set(found.map(save))
        if (scan.outcome === 'complete')
          markGone(scan.host.id, (p) => !seen.has(p.id) && isCovered(p, coverage))
        db.run('insert or replace into project_scans (host_id, scan) values (?, ?)', [
          scan.host.id,
          JSON.stringify(scan),
        ])
      }),
    /** For a host that no longer exists: its projects are gone. */
    removeHost: (hostId: string): void =>
      db.tx(() => {
        markGone(hostId, () => true)
        db.run('delete from project_scans where host_id = ?', [hostId])
      }),
    /** Deletes changes and gone projects after a year, and the oldest projects of a host with too many. */
    sweep: (): void =>
      db.tx(() => {
        db.run('delete from projects where gone_at < ?', [clock.now() - KEEP_MS])
        db.run(
          `delete from projects where id in (select id from (
             select id, row_number() over (partition by host_id order by last_seen desc) as position
             from projects) where position > ?)`,
          [MAX_PER_HOST],
        )
        db.run('delete from project_changes where at < ?', [clock.now() - KEEP_MS])
      }),
  }
}

const isElsewhere = (before: Project, found: ProjectFacts) =>
  before.goneAt === undefined && before.host.id !== found.host.id

/** A project on a shared storage stays with the node that saw it first. */
const keepFirstHost = (before: Project | undefined, found: ProjectFacts): ProjectFacts =>
  before?.host.kind === 'node' && isElsewhere(before, found)
    ? { ...found, host: before.host, path: before.path, share: before.share, backup: before.backup }
    : found

const isCovered = ({ share, path }: Project, { shares, unread }: Coverage) =>
  (!share || shares.includes(share)) && !unread.some((folder) => isInFolder(path, folder))

/** One line of facts, then the README. */
const searchText = (
  { path, host, languages, markers, description }: ProjectFacts,
  readme: string,
) =>
  `${[path, host.name, ...languages, ...markers, description].join(' ')}\n${readme}`.toLowerCase()

const toProject = (row: Row): Project => {
  const facts: ProjectFacts = JSON.parse(row.facts)
  return {
    id: row.id,
    ...facts,
    risks: risksOf(facts),
    firstSeen: row.first_seen,
    lastSeen: row.last_seen,
    goneAt: row.gone_at ?? undefined,
  }
}
