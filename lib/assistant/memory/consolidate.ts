/**
 * Combines expired conversations into one summary per month, with a model or by a simple rule.
 * Tainted and untainted ones are kept apart. A summary replaces its conversations in one
 * transaction.
 */
import { type Clock, minutes } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { messageOf } from '../../base/errors.ts'
import { dateTime } from '../../base/format.ts'
import type { Log } from '../../base/log.ts'
import type { MemoryEntry } from '../../tools/memory/entries.ts'
import { CHECKED, MAX_TEXT, mayBeInvented, plainText } from './entry.ts'
import type { MemoryStore } from './store.ts'

/** Returns a short summary of these texts (newest first), or undefined if it fails. */
export type Summarise = (texts: string[], signal: AbortSignal) => Promise<string | undefined>

export type Consolidated = { folded: number; summaries: number }

type Options = {
  db: Db
  store: MemoryStore
  clock: Clock
  log: Log
  timeZone: string
  summarise?: Summarise | undefined
}

/** Conversations per model call, to fit into a small context window. */
const BATCH_SIZE = 12
/** Local models can be slow. */
const TIMEOUT_MS = minutes(5)
export const SUBJECT = 'conversations'

export const createConsolidate = (options: Options) => {
  let running: Promise<Consolidated> | undefined
  return {
    /** A second call waits for the first. */
    consolidate(): Promise<Consolidated> {
      running ??= consolidate(options).finally(() => {
        running = undefined
      })
      return running
    },
  }
}

const consolidate = async (options: Options): Promise<Consolidated> => {
  const total = { folded: 0, summaries: 0 }
  const seen = new Set<string>()
  for (const group of groupsOf(options)) {
    for (let i = 0; i < group.entries.length; i += BATCH_SIZE) {
      const batch = group.entries.slice(i, i + BATCH_SIZE)
      const folded = await combine(options, group.key, group.tainted, batch)
      total.folded += folded
      if (folded > 0) seen.add(group.key)
    }
  }
  return { ...total, summaries: seen.size }
}

type Group = { key: string; tainted: boolean; entries: MemoryEntry[] }

/** Groups by month, taint and evidence, oldest first. */
const groupsOf = ({ db, store, clock, timeZone }: Options): Group[] => {
  const over = db.all<{ id: number }>(
    `select id from memories where tier = 'conversation' and expires_at <= ? and pinned_at is null
       and forgotten_at is null order by id`,
    [clock.now()],
  )
  const groups = new Map<string, Group>()
  for (const { id } of over) {
    const entry = store.find(id)!
    const month = dateTime(entry.madeAt, timeZone).slice(0, 7)
    const key = `${month}${entry.tainted ? '.untrusted' : ''}${mayBeInvented(entry) ? '' : CHECKED}`
    const group = groups.get(key) ?? { key, tainted: entry.tainted, entries: [] }
    group.entries.push(entry)
    groups.set(key, group)
  }
  return [...groups.values()]
}

/**
 * Returns how many conversations were combined. Those that changed meanwhile wait for the next run.
 */
const combine = async (
  options: Options,
  key: string,
  tainted: boolean,
  entries: MemoryEntry[],
): Promise<number> => {
  const { db, store } = options
  const before = store.findByKey('summary', SUBJECT, key)
  const texts = entries.toReversed().map((e) => e.text)
  const text = await textFor(options, before ? [...texts, before.text] : texts)
  return db.tx(() => {
    const now = store.findByKey('summary', SUBJECT, key)
    const isSame = now?.id === before?.id && now?.text === before?.text
    if (!isSame || !entries.every((e) => isUntouched(store, e))) return 0
    for (const { id } of entries) db.run('delete from memories where id = ?', [id])
    if (now)
      db.run('update memories set text = ?, checked_at = ?, expires_at = ? where id = ?', [
        text,
        options.clock.now(),
        store.expiryOf('summary'),
        now.id,
      ])
    else
      store.insert({
        tier: 'summary',
        text,
        about: SUBJECT,
        key,
        source: 'older conversations',
        confidence: tainted ? 0.3 : 0.6,
        tainted,
        madeBy: 'jarvis',
      })
    return entries.length
  })
}

const isUntouched = (
  store: MemoryStore,
  { id, text, tainted, expiresAt }: MemoryEntry,
): boolean => {
  const now = store.find(id)
  return (
    now !== undefined &&
    !now.forgotten &&
    !now.pinned &&
    now.text === text &&
    now.tainted === tainted &&
    now.expiresAt === expiresAt
  )
}

const textFor = async (options: Options, texts: string[]): Promise<string> => {
  const said = options.summarise && (await withinTime(options, options.summarise, texts))
  return (said && plainText(said)) || shortenTexts(texts)
}

const withinTime = async (
  { clock, log }: Options,
  summarise: Summarise,
  texts: string[],
): Promise<string | undefined> => {
  const over = new AbortController()
  let cancel = () => {}
  const timeout = new Promise<undefined>((resolve) => {
    cancel = clock.after(TIMEOUT_MS, () => resolve(undefined))
  })
  try {
    return await Promise.race([summarise(texts, over.signal), timeout])
  } catch (error) {
    log.warn('memory: the model could not summarise; using the rule instead', {
      reason: messageOf(error),
    })
    return undefined
  } finally {
    cancel()
    over.abort()
  }
}

/** Shortens each text to an equal share, newest first. */
export const shortenTexts = (texts: string[]): string => {
  const share = Math.max(80, Math.floor(MAX_TEXT / Math.max(1, texts.length)) - 3)
  return plainText(texts.map((text) => plainText(text, share)).join(' · '))
}
