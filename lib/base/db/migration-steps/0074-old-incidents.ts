/** Gives old incidents and their timelines the fields that earlier releases kept only in sentences. */
import type { Db } from '../db.ts'
import { rewriteJson, type StoredFields } from './rewrite-json.ts'

export const rewriteOldIncidents = (db: Db): void => {
  addWords(db)
  addEndings(db)
  addTimelineFacts(db)
  rewriteJson(db, ['incidents', 'outage'], '"vmid"', addMachineKeys)
  rewriteJson(db, ['incidents', 'ending'], '"actions"', addPhrases)
  rewriteJson(db, ['incident_log', 'facts'], '"actions"', addPhrases)
  rewriteJson(db, ['events', 'payload'], '"actions"', addPhrases)
  rewriteJson(db, ['incident_log', 'facts'], '"outcome"', (action) => {
    if (typeof action.name === 'string') action.phrase ??= phraseOf(action.name)
  })
}

type Line = { label: string; value: string; sentence?: string }
type Incident = { id: number; kind: string; says: string; evidence: string }

const addWords = (db: Db): void => {
  const select = 'select id, kind, says, evidence from incidents where'
  for (const { id, evidence } of db.all<Incident>(
    `${select} outage is null and kind = 'check.down'`,
  ))
    db.run('update incidents set outage = ? where id = ?', [
      JSON.stringify({ checks: listChecks(JSON.parse(evidence)), diagnoses: [] }),
      id,
    ])
  for (const { id, kind, says, evidence } of db.all<Incident>(`${select} words is null`))
    db.run('update incidents set evidence = ?, words = ? where id = ?', [
      JSON.stringify(JSON.parse(evidence).map((line: Line) => withKey(line, says))),
      JSON.stringify(kind === 'check.down' ? wordsOfOutage(says) : {}),
      id,
    ])
}

const AFTER_CHECKS = ['Cause', 'Runs as', 'Affected services', 'Recent update', 'Same name']

/** Up to schema 55, the checks of an outage were the labels of the first lines of its evidence. */
const listChecks = (evidence: readonly Line[]): string[] => {
  const labels = evidence.map(({ label }) => label)
  const end = labels.findIndex((label) => AFTER_CHECKS.includes(label))
  return end < 0 ? labels : labels.slice(0, end)
}

/** A failed disk has its label as its key. */
const KEYS = new Map([
  ['Reason', 'reason'],
  ['Log', 'log'],
  ['Possibly related', 'hint'],
  ['Same name', 'namesake'],
  ['Affected services', 'affected'],
  ['OSDs', 'osds'],
  ['Unhealthy since', 'since-start'],
  ['Disks in the node', 'disks'],
  ['Array', 'array'],
  ['Data errors', 'data-errors'],
  ['Serial number', 'serial'],
  ['Pending sectors', 'pending'],
  ['Uncorrectable sectors', 'uncorrectable'],
  ['Failed reads', 'readErrors'],
  ['Media errors', 'mediaErrors'],
  ['Reallocated sectors', 'reallocated'],
])

const ONLY_ON_PAGE = ['Failed unit', 'Log', 'On', 'Possibly related', 'Same name', 'State', 'Votes']

const withKey = (stored: Line, says: string): Line => {
  const line = { ...stored, key: KEYS.get(stored.label) ?? stored.label }
  const isSaid = line.sentence === undefined && says.includes(line.value)
  return isSaid || ONLY_ON_PAGE.includes(line.label) ? { ...line, sentence: '' } : line
}

/** An outage said "is down", and then its diagnosis or the results of its checks. */
const wordsOfOutage = (says: string): StoredFields => {
  const [, state = says, mark, rest] = /^(.*?)([.:]) (.*)$/s.exec(says) ?? []
  const why = rest ? [mark === ':' ? `The check reports: ${rest}` : rest] : []
  return {
    headline: `{name} ${state}`,
    why: why.map((text) => (/[.!?…]$/.test(text) ? text : `${text}.`)),
    isPlural: says.startsWith('are '),
  }
}

const ONE_OFF_KINDS = ['disk.counters-grew', 'job.failed', 'node.restarted', 'task.failed']

const addEndings = (db: Db): void => {
  const rows = db.all<{ id: number; kind: string; by: string; times: number; ms: number }>(
    `select id, kind, ended_by as "by", times, ended_at - seen_since as ms from incidents
     where ending is null and ended_by != '' and ended_at is not null`,
  )
  for (const { id, kind, by, times, ms } of rows) {
    const ending = {
      cause: causeOf(by),
      lastedMs: times > 1 ? undefined : ms,
      isOneOff: ONE_OFF_KINDS.includes(kind) || undefined,
    }
    db.run('update incidents set ending = ? where id = ?', [JSON.stringify(ending), id])
  }
}

const addTimelineFacts = (db: Db): void => {
  const rows = db.all<{ id: number; what: string; text: string }>(
    "select id, what, text from incident_log where facts is null and what in ('action', 'ended')",
  )
  for (const { id, what, text } of rows)
    db.run('update incident_log set facts = ? where id = ?', [
      JSON.stringify(what === 'action' ? actionOf(text) : causeOf(text)),
      id,
    ])
}

const actionOf = (text: string): StoredFields => {
  const [, name = text, outcome = 'running'] =
    /^(.+): (begun|done|warnings|failed|stopped|unknown)$/.exec(text) ?? []
  return { name, outcome }
}

const causeOf = (endedBy: string): StoredFields => {
  if (endedBy === 'by itself') return { is: 'itself' }
  const into = /^merged into incident #(\d+)/.exec(endedBy)?.[1]
  if (into) return { is: 'merged', into: Number(into) }
  const [, who, action] = /^(.+?): (.+)$/.exec(endedBy) ?? []
  return who && action ? { is: 'action', who, actions: [action] } : { is: 'moot', why: endedBy }
}

/** Release 0.5.0 named the guest of a suspect or of a need by its VMID. */
const addMachineKeys = ({ suspects, errorIn, failedNeed, doubtfulNeed }: StoredFields): void => {
  for (const one of [suspects, errorIn, failedNeed, doubtfulNeed].flat() as (
    | StoredFields
    | undefined
  )[]) {
    if (one?.vmid === undefined) continue
    one.machine = `guest/${one.vmid}`
    delete one.vmid
  }
}

const addPhrases = (cause: StoredFields): void => {
  if (cause.is === 'action' && !cause.phrase && Array.isArray(cause.actions))
    cause.phrases ??= cause.actions.map(phraseOf)
}

type Phrase = [verb: string, object: string][]

/** Earlier releases stored only the name of an action, such as `Start 303 web`. */
const phraseOf = (name: string): Phrase => parseName(name) ?? [['run', `"${name}"`]]

const VERBS =
  `add adopt allow answer apply back bring cancel change commit continue copy create delete
  disable discard dismiss edit empty enable end enlarge extend find force-stop forget free
  give go increase install keep leave let migrate mount pause prepare prune push read
  reboot reconnect refresh rehearse release remember remove rename renew replace rescan
  reset restart restore resume revert roll run save scan send set shut start stop switch
  take test thaw trim try undo unlock update upgrade verify wake write`.split(/\s+/)

const parseName = (name: string): Phrase | undefined => {
  const [first = '', ...rest] = name.replace(/^Force stop/, 'force-stop').split(' ')
  const verb = first.toLowerCase()
  if (!VERBS.includes(verb)) return undefined
  const and = rest.indexOf('and')
  // A second verb may follow the object of the first one, as in "Mount /mnt/nas and reboot 303 web".
  const hasSecond = and === 0 || (and > 0 && rest[and + 1] === 'reboot')
  const second = hasSecond && parseName(rest.slice(and + 1).join(' '))
  if (second) return [[verb, rest.slice(0, and).join(' ')], ...second]
  return [[verb, rest.join(' ').replace(/^(?=(?:service|container) in )/, 'a ') || 'it']]
}
