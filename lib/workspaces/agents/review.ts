/** Makes a run a unit of work: it records the state at its start and its end, and keeps the difference. */

import type { Db } from '../../base/db/db.ts'
import { messageOf, toAppError } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import { createMask } from '../../base/mask/mask.ts'
import {
  type ChangeTools,
  type CommitRange,
  type EnvironmentFolder,
  MOST_BYTES,
  type RepositoryState,
  startsOf,
} from './changes.ts'
import { type ChangedFile, readDiff } from './diff.ts'
import type { ClaudeRun } from './types.ts'

export type RepositoryChanges = {
  branch: string
  files: ChangedFile[]
  /** The diff was longer than can be shown. */
  isCut: boolean
  /** False for a run whose start was not recorded. Its changes are all since the last commit. */
  isOfRun: boolean
  /** The newest commit, if the run or Jarvis has made one. */
  commit: string | undefined
  isCommitted: boolean
  outcome: Outcome | undefined
}

type Outcome = 'committed' | 'pushed' | 'discarded'
type Row = { base: string; last: string | null; diff: string | null; outcome: Outcome | null }

type Options = {
  db: Db
  log: Log
  tools: ChangeTools
  /** Throws `not-found` if the environment of the run is gone. */
  placeOf(run: number): EnvironmentFolder
  secretsOf(run: number): string[]
}

/** A larger patch is read from the repository when somebody asks for it. */
const LONGEST_KEPT = 2_000_000
const NO_REPOSITORY: RepositoryState = {
  tree: '',
  commit: '',
  committedTree: '',
  at: 0,
  branch: '',
}

const withoutRepository =
  <T>(fallback: T) =>
  (thrown: unknown): T => {
    if (toAppError(thrown).code === 'no-repository') return fallback
    throw thrown
  }

export type Review = ReturnType<typeof createReview>

export const createReview = ({ db, log, tools, placeOf, secretsOf }: Options) => {
  const find = (run: number) =>
    db.first<Row>('select base, last, diff, outcome from claude_changes where run = ?', [run])
  const spanOf = (run: number): CommitRange => {
    const { base, last } = find(run) ?? {}
    return { base: base && JSON.parse(base), last: last ? JSON.parse(last) : undefined }
  }
  const mask = (run: number, text: string): string => createMask(secretsOf(run))(text)
  const conclude = (run: number, outcome: Outcome | null): void =>
    void db.run('update claude_changes set outcome = ? where run = ?', [outcome, run])

  /** Never throws. Without a record, the review compares with the present state. */
  const keep = async (run: number): Promise<void> => {
    const { base, last: known } = spanOf(run)
    if (!base || known) return
    try {
      const place = placeOf(run)
      const span = { base, last: await tools.readState(place) }
      const diff = mask(run, await tools.read(place, span))
      const patch = await tools.patch(place, span, LONGEST_KEPT).catch(() => undefined)
      db.run('update claude_changes set last = ?, diff = ?, patch = ? where run = ?', [
        JSON.stringify(span.last),
        diff,
        patch !== undefined && mask(run, patch) === patch ? patch : null,
        run,
      ])
    } catch (error) {
      log.info('claude: the changes of a run are not kept', { run, reason: messageOf(error) })
    }
  }

  return {
    keep,
    /** A resume keeps the start of the earlier run, unless somebody has changed or pushed something since. */
    async begin({ id, options: { resumes } }: ClaudeRun): Promise<void> {
      const place = placeOf(id)
      const now = await tools.readState(place).catch(withoutRepository(NO_REPOSITORY))
      const start = await tools.readStart(place).catch(withoutRepository(undefined))
      const earlier = resumes && find(resumes)?.outcome !== 'pushed' ? spanOf(resumes) : {}
      const continued = earlier.last?.tree === now.tree ? earlier.base : undefined
      const starts = start && [
        ...(continued ? startsOf(earlier) : []),
        { ...start, tree: now.tree },
      ]
      const base = { ...(continued ?? now), starts }
      db.run('insert or ignore into claude_changes (run, base) values (?, ?)', [
        id,
        JSON.stringify(base),
      ])
    },
    async read(run: number): Promise<RepositoryChanges> {
      const { diff, outcome } = find(run) ?? {}
      const span = spanOf(run)
      const { base, last } = span
      const whole = diff ?? mask(run, await tools.read(placeOf(run), span))
      const lineEnd = whole.indexOf('\n')
      const text = whole.slice(lineEnd + 1)
      return {
        branch: last?.branch ?? whole.slice(0, lineEnd),
        files: readDiff(text),
        isCut: Buffer.byteLength(text) >= MOST_BYTES * 0.99,
        isOfRun: base !== undefined,
        commit: last?.commit && last.commit !== base?.commit ? last.commit : undefined,
        isCommitted: last !== undefined && last.tree === last.committedTree,
        outcome: outcome ?? undefined,
      }
    },
    async patch(run: number): Promise<string> {
      const kept = db.first<{ patch: string | null }>(
        'select patch from claude_changes where run = ?',
        [run],
      )
      return kept?.patch ?? tools.patch(placeOf(run), spanOf(run))
    },
    async commit(run: number, how: Parameters<ChangeTools['commit']>[2]): Promise<void> {
      await keep(run)
      const span = spanOf(run)
      await tools.commit(placeOf(run), span, how)
      const { commit, branch } = await tools.readState(placeOf(run))
      const last =
        span.last && JSON.stringify({ ...span.last, commit, branch, committedTree: span.last.tree })
      db.run(`update claude_changes set last = ?, outcome = 'committed' where run = ?`, [last, run])
    },
    listDropped: (run: number) => tools.listDropped(placeOf(run), spanOf(run)),
    listOlder: (run: number) => tools.listOlder(placeOf(run), spanOf(run)),
    async discard(run: number): Promise<void> {
      await keep(run)
      await tools.discard(placeOf(run), spanOf(run), run)
      conclude(run, 'discarded')
    },
    async undoDiscard(run: number): Promise<void> {
      await tools.undoDiscard(placeOf(run), spanOf(run), run)
      conclude(run, null)
    },
    readRemote: (run: number, commit: string) => tools.readRemote(placeOf(run), commit),
    async push(run: number, commit: string, branch: string): Promise<void> {
      await tools.push(placeOf(run), commit, branch)
      conclude(run, 'pushed')
    },
  }
}
