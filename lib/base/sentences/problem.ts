/** The account of a problem that every page and channel shows: what is wrong, why, and who is affected. */
import { withStop } from '../format.ts'
import { parseKey } from '../keys.ts'
import { splitKey } from '../sites.ts'

/** A measured or read value that shows the problem: `Memory`, `98 % of 2 GiB`. */
export type Evidence = {
  label: string
  value: string
  /** The value, if it counts errors. */
  count?: number
  /** The value for scripts, where it is a sentence. */
  code?: string
  /** Code finds the line by this key, so its label can be reworded. */
  key?: string
  /** How the line reads in a message; by default `label: value`. An empty sentence keeps the line on the page. */
  sentence?: string
  /** Every message has this line, however many others come before it. */
  isEssential?: boolean
}

/** What a rule adds to `says` for messages. It is stored with the incident. `{name}` stands for the object. */
export type ProblemWords = {
  /** By default, the name and `says` are the headline. */
  headline?: string | undefined
  /** The cause in whole sentences. They take the place of the evidence that is not essential. */
  why?: string[] | undefined
  /** What has changed since it worked, as a sentence. It comes before `why`. */
  changed?: string | undefined
  /** What had happened, as a clause for the recovery: `It ran out of memory`. */
  past?: string | undefined
  /** The `past` of the lack that took the service down, once that lack is over. */
  firstCause?: string | undefined
  /** The name is that of several services. */
  isPlural?: boolean | undefined
  /** The next step, for a place where its button stands beside it. */
  besideButton?: string | undefined
  /** The unit or container that a recovery may call "it". */
  service?: string | undefined
}

/** A problem or an incident. */
export type Told = {
  kind?: string | undefined
  object?: string | undefined
  name: string
  says: string
  evidence?: readonly Evidence[] | undefined
  words?: ProblemWords | undefined
  /** The headline that its kind declares for its end. */
  recovery?: string | undefined
}

/** `headline` has no full stop. `why` holds whole sentences, and may be empty. */
export type ProblemAccount = { headline: string; why: string[] }

export const findEvidence = (
  { evidence = [] }: Pick<Told, 'evidence'>,
  key: string,
): Evidence | undefined => evidence.find((one) => one.key === key)

type Outage = { checks: readonly unknown[]; diagnoses: readonly unknown[] }

/** Tells the failure of a check, a unit or a container from that of a whole guest or node. */
export const isServiceOutage = ({ outage }: { outage?: Outage | undefined }): boolean =>
  outage !== undefined && outage.checks.length + outage.diagnoses.length > 0

/** A disk that fills is a problem, but nothing is down yet. */
export const isOutage = (problem: { severity: string; outage?: Outage | undefined }): boolean =>
  problem.severity === 'crit' || (problem.severity === 'warn' && isServiceOutage(problem))

/** People know a guest by its name, so its VMID stays only if another guest has that name too. */
export const nameSubject = (told: Told): string => {
  const { site, key } = splitKey(told.object ?? '')
  const { kind, ref } = parseKey(key)
  const lead = `${site === undefined ? '' : `${site}:`}${ref} `
  if (kind !== 'guest' || !told.name.startsWith(lead) || findEvidence(told, 'namesake'))
    return told.name
  return `${told.name.slice(lead.length)}${site === undefined ? '' : ` (${site})`}`
}

const foldName = (name: string): string => name.toLowerCase().replace(/[ _-]/g, '')

/** A guest often bears the name of its service, which a headline then says only once. */
export const fillName = (words: string, told: Told): string => {
  const name = nameSubject(told)
  const [, service] = /^(.+) in \{name\}/.exec(words) ?? []
  if (service && foldName(service) === foldName(name)) return words.replace(' in {name}', '')
  return words.replace('{name}', () => name)
}

/** A row that shows the name in a column of its own does not begin its words with it. */
export const fillBesideName = (words: string, told: Told): string =>
  fillName(words.replace(/^\{name\} /, ''), told)

const MOST_LINES = 3

const describeEvidence = ({ evidence = [], words }: Told): string[] =>
  evidence
    .filter(({ sentence }) => sentence !== '')
    .filter(({ isEssential }, index) => isEssential || (!words?.why && index < MOST_LINES))
    .map(({ label, value, sentence }) => sentence ?? withStop(`${label}: ${value}`))

export const headlineTemplate = ({ words, says }: Told): string =>
  words?.headline ?? `{name} ${says}`

export const describeProblem = (told: Told): ProblemAccount => ({
  headline: fillName(headlineTemplate(told), told),
  why: [
    ...(told.words?.changed ? [told.words.changed] : []),
    ...(told.words?.why ?? []),
    ...describeEvidence(told),
  ],
})

/** The problem as a sentence: `303 homeassistant crashed.` */
export const sentenceOf = ({ name, says }: Pick<Told, 'name' | 'says'>): string =>
  `${name} ${says}.`

export const headlineOf = (told: Told): string => describeProblem(told).headline

/** The headline with its cause, for a place that has room for one line. */
export const problemSentence = (told: Told): string => problemSentences(told).join(' ')

export const problemSentences = (told: Told): string[] => {
  const { headline, why } = describeProblem(told)
  const isCause = told.kind === 'check.down' || findEvidence(told, 'reason') !== undefined
  return isCause && why[0] ? [withStop(headline), why[0]] : [withStop(headline)]
}
