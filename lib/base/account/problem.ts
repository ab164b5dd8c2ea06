/** The account of a problem that every page and channel shows: what is wrong, why, and who is affected. */
import { capitalised, withStop } from '../format.ts'
import { parseKey } from '../keys.ts'
import { splitKey } from '../sites.ts'
import { withoutPaths } from './actions.ts'

type Evidence = { label: string; value: string; code?: string }

/** An incident has the id of its problem as `problem`, and a problem has its `detail` as a field. */
export type Told = {
  kind?: string | undefined
  object?: string | undefined
  name: string
  says: string
  severity?: 'info' | 'warn' | 'crit' | undefined
  evidence?: readonly Evidence[] | undefined
  problem?: string | undefined
  detail?: string | undefined
  /** How often the problem has appeared in this incident. */
  times?: number | undefined
}

/** `headline` has no full stop. `why` holds whole sentences, and may be empty. */
export type Account = { headline: string; why: string[] }

export const findEvidence = ({ evidence = [] }: Told, label: string): Evidence | undefined =>
  evidence.find((one) => one.label === label)

/** People know a guest by its name, so its VMID stays only if another guest has that name too. */
export const nameSubject = (told: Told): string => {
  const { site, key } = splitKey(told.object ?? '')
  const { kind, ref } = parseKey(key)
  const lead = `${site === undefined ? '' : `${site}:`}${ref} `
  if (kind !== 'guest' || !told.name.startsWith(lead) || findEvidence(told, 'Same name'))
    return told.name
  return `${told.name.slice(lead.length)}${site === undefined ? '' : ` (${site})`}`
}

export const readDetail = ({ kind, object, problem = '', detail }: Told): string =>
  detail ?? problem.slice(`${kind} ${object} `.length)

const describeFill = ({ severity }: Told): string => (severity === 'crit' ? 'full' : 'nearly full')

type WriteHeadline = (told: Told, name: string, detail: string) => string | undefined

/** A container problem has this form only if its rule has described one container. */
const ofContainer: WriteHeadline = ({ says }, name, detail) => {
  const what = /^has a Docker container that (has .*|was .*|fails .*) \(/.exec(says)?.[1]
  return what && `${detail} in ${name} ${what}`
}

/** For the kinds whose subject is a part of their object. */
const HEADLINES: Record<string, WriteHeadline> = {
  'guest.disk': (told, name) => `The disk of ${name} is ${describeFill(told)}`,
  'node.disk': (told, name) =>
    told.severity === 'info' ? undefined : `The root disk of ${name} is ${describeFill(told)}`,
  'guest.filesystem': (told, name, mount) =>
    findEvidence(told, 'Inodes')
      ? undefined
      : `The disk ${mount === '/' ? '' : `${mount} `}of ${name} is ${describeFill(told)}`,
  'guest.read-only': (_, name, mount) =>
    `The disk ${mount === '/' ? '' : `${mount} `}of ${name} has turned read-only`,
  'guest.docker-loop': (_, name, container) => `${container} in ${name} keeps crashing`,
  'guest.docker-down': ofContainer,
}

/** A sentence that begins with a host and its address keeps the case of that name. */
const toSentence = (text: string): string => {
  const plain = withoutPaths(text)
  return withStop(/^\S+ \(/.test(plain) ? plain : capitalised(plain))
}
const areUsed = (use: string): string => `${use} are used.`

/** How the common lines of evidence read in a message. */
const SENTENCES: Record<string, (value: string) => string> = {
  Reason: toSentence,
  Cause: toSentence,
  Result: toSentence,
  'Likely cause': (cause) => withStop(`The likely cause: ${cause}`),
  Used: areUsed,
  Space: areUsed,
  'Root disk': areUsed,
  Disk: (share) => `${share} of it are used.`,
  'Exit code': (code) => `It exited with code ${code}.`,
  'Valid until': (day) => `It is valid until ${day}.`,
  Booted: (time) => `It booted at ${time.slice(-5)}.`,
  'Guests that run again': (share) => `${share} guests are running again.`,
  'Not back': withStop,
  'Guests that wait for it': (guests) => `The guests there are ${guests}.`,
  'Affected services': (services) => `This affects ${services}.`,
  'Recent update': withStop,
}

/** These lines matter only to somebody who works on the problem, so they stay on its page. */
const ONLY_ON_PAGE = [
  'Failed unit',
  'Lock',
  'Log',
  'Mount point',
  'On',
  'Possibly related',
  'Quorum',
  'Same name',
  'State',
  'Votes',
]
/** Every message names these, however many other lines come before them. */
const ALWAYS = ['Affected services', 'Recent update', 'Not back']
const MOST_LINES = 3

const describeEvidence = (told: Told, lines: readonly Evidence[]): string[] => {
  const news = lines.filter(
    ({ label, value }) => !ONLY_ON_PAGE.includes(label) && !told.says.includes(value),
  )
  return news
    .filter(({ label }, index) => index < MOST_LINES || ALWAYS.includes(label))
    .map(({ label, value }) =>
      Object.hasOwn(SENTENCES, label) ? SENTENCES[label]!(value) : withStop(`${label}: ${value}`),
    )
}

/** The rule of an outage says "is down", and then its diagnosis or the results of its checks. */
const describeOutage = (told: Told): Account => {
  const { name, says, evidence = [] } = told
  const [, state = says, mark, rest] = /^(.*?)([.:]) (.*)$/s.exec(says) ?? []
  const { code = '' } = findEvidence(told, 'Cause') ?? {}
  const [result] = evidence
  const why: string[] = []
  if (rest) why.push(withStop(mark === ':' ? `The check reports: ${rest}` : rest))
  if (mark === '.' && result && ['unknown', 'dependency', 'wrong-check'].includes(code))
    why.push(withStop(`The check reports: ${result.value}`))
  const related = evidence.filter(({ label }) => ALWAYS.includes(label))
  return { headline: `${name} ${state}`, why: [...why, ...describeEvidence(told, related)] }
}

export const describeProblem = (told: Told): Account => {
  const { kind = '', says, evidence = [] } = told
  if (kind === 'check.down') return describeOutage(told)
  const name = nameSubject(told)
  const reason = findEvidence(told, 'Reason')?.value
  // A reason that ends the sentence of its rule gets a sentence of its own.
  const state = reason && says.endsWith(`: ${reason}`) ? says.slice(0, -reason.length - 2) : says
  const headline = HEADLINES[kind]?.(told, name, readDetail(told)) ?? `${name} ${state}`
  // "Killed" adds nothing to a crash, and the reason of a job repeats its result.
  const skipped = {
    'guest.crashed': 'Result',
    'job.failed': findEvidence(told, 'Result') && 'Reason',
  }[kind]
  // The lines about what is not back say more than the count and the names.
  const repeated = findEvidence(told, 'Not back') ? ['Guests that run again', 'Still off'] : []
  const lines = evidence.filter(({ label }) => label !== skipped && !repeated.includes(label))
  return { headline, why: describeEvidence({ ...told, says: state }, lines) }
}

export const headlineOf = (told: Told): string => describeProblem(told).headline

/** The headline with its cause, for a place that has room for one line. */
export const problemSentence = (told: Told): string => {
  const { headline, why } = describeProblem(told)
  const isCause = told.kind === 'check.down' || findEvidence(told, 'Reason') !== undefined
  return `${withStop(headline)} ${(isCause && why[0]) || ''}`.trim()
}
