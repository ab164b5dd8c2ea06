/**
 * The headline: the worst problem, or that all is well; then what waits for a person. The rest fills
 * the second line. Pure: the same data at the same time gives the same headline.
 */

import { isFresh } from '../../lib/base/clock.ts'
import { age, capitalised, count, timeOfDay, withStop } from '../../lib/base/format.ts'
import { cut } from '../../lib/base/output/columns.ts'
import { describeProblem, problemSentences } from '../../lib/base/sentences/problem.ts'
import { paths } from '../../lib/base/urls.ts'
import type { CheckState } from '../../lib/cluster/checks/types.ts'
import type { ClusterSnapshot, NodeState, SourceStatus } from '../../lib/cluster/state/types.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import { describeDown } from '../checks/down.ts'
import { moment } from '../components/labels.ts'
import type { HeadlineLead } from '../components/navigation.ts'
import { shown } from '../components/safe-text.ts'
import { signOfProblem } from '../panels/problem-signs.ts'

/** The overall state; `unseen` = there is no current reading. */
export type HeadlineTone = 'well' | 'attention' | 'lost' | 'unseen'

export type Sentence = {
  first: string
  rest: string
  tone: HeadlineTone
  /** The problem that `first` begins with. */
  problem?: PresentProblem | undefined
}

/** What the headline needs besides the cluster snapshot. */
export type HeadlineContext = {
  now: number
  timeZone: string
  /** The most urgent first. */
  problems?: readonly PresentProblem[] | undefined
  downChecks?: readonly CheckState[] | undefined
  /** The screen tells the time of the last reading itself. */
  omitsAge?: boolean
  /** STOP is pressed. */
  stopped?: { by: string; at: number } | undefined
  /** Requests that wait for approval. */
  waiting?: readonly unknown[] | undefined
}

type Headline = { sentence: string; rest: string; lead?: HeadlineLead }

/** Sentences of the second line. */
const MOST = 3
const MOST_LETTERS = 70

/** Each line as its sentences. `otherAt` is the place in `rest` of the second problem, if that is named. */
type Parts = Pick<Sentence, 'tone' | 'problem'> & {
  first: string[]
  rest: string[]
  otherAt?: number | undefined
}

export const sentenceOf = (snapshot: ClusterSnapshot, besides: HeadlineContext): Sentence => {
  const { first, rest, otherAt: _, ...state } = partsOf(snapshot, besides, MOST - 1)
  const calm = state.tone === 'well' ? 'Nothing needs your attention.' : ''
  return { ...state, first: joined([...first, calm]), rest: joined(rest) }
}

/** `named`: how many problems the second line names, before it counts the others. */
export const partsOf = (
  snapshot: ClusterSnapshot,
  besides: HeadlineContext,
  named: number,
): Parts => {
  const unseen = unseenOf(snapshot, besides)
  if (unseen) return withOwn(unseen, besides)
  const [worst, ...others] = (besides.problems ?? []).filter((p) => p.severity !== 'info')
  const said = [
    worst ? saidOf(worst) : describeDown(besides.downChecks),
    stopped(besides),
    waitingFor(besides),
  ].filter(Boolean)
  const first = worst ? said : [stateOf(snapshot), ...said]
  const rest = [
    stoppedBy(besides),
    ...others.slice(0, named).map(saidOf),
    others.length > named ? `${count(others.length - named, 'more problem')}.` : '',
    worst ? [stateOf(snapshot), running(snapshot)] : running(snapshot),
  ]
  return {
    first: first.flat(),
    rest: rest
      .filter(Boolean)
      .slice(0, MOST + 1)
      .flat()
      .filter(Boolean),
    tone: toneOf(worst, besides),
    problem: worst,
    otherAt: named > 0 && others.length > 0 ? (besides.stopped ? 1 : 0) : undefined,
  }
}

/** For the dashboard, whose incidents have the causes right below: it names the worst problem, and counts the others. */
export const headlineOf = (snapshot: ClusterSnapshot, besides: HeadlineContext): Headline => {
  const { first, rest, problem } = sentenceOf(snapshot, besides)
  if (!problem) return { sentence: first, rest }
  const { length } = besides.problems!.filter(({ severity }) => severity !== 'info')
  const name = cut(shown(describeProblem(problem).headline), MOST_LETTERS)
  const others =
    length > 1 ? `${numberWord(length - 1)} more ${length === 2 ? 'problem' : 'problems'}.` : ''
  const isNamed = ({ check }: CheckState): boolean =>
    problem.kind === 'check.down' && problem.outage?.checks.includes(check.name) === true
  const unnamed = besides.downChecks?.filter((one) => !isNamed(one))
  return {
    sentence: joined([`${name}.`, stopped(besides), waitingFor(besides)]),
    rest: joined([
      others,
      describeDown(unnamed),
      stoppedBy(besides),
      stateOf(snapshot),
      running(snapshot),
    ]),
    lead: { name, sign: signOfProblem(problem), href: paths.incident(problem.incident) },
  }
}

/** The button of the headline, for a screen that has no buttons. A link is no step. */
export const stepWords = ({ problem }: Sentence): string[] => {
  const { button } = problem?.step ?? {}
  return button && !button.isPage ? [`Next step: ${shown(button.text)}.`] : []
}

const joined = (parts: readonly string[]) => parts.filter(Boolean).join(' ')

const saidOf = (problem: PresentProblem): string[] =>
  problemSentences(problem).map((one) => shown(one))

const toneOf = (
  worst: PresentProblem | undefined,
  { waiting, stopped: stop, downChecks }: HeadlineContext,
): HeadlineTone => {
  if (worst?.severity === 'crit') return 'lost'
  return worst || downChecks?.length || waiting?.length || stop ? 'attention' : 'well'
}

/** STOP and a full disk matter also when the cluster cannot be seen. */
const withOwn = (parts: Parts, besides: HeadlineContext): Parts => {
  const own = (besides.problems ?? []).filter((p) => p.object === 'jarvis').flatMap(saidOf)
  const rest = [
    ...parts.rest,
    describeDown(besides.downChecks),
    stopped(besides),
    ...own,
    waitingFor(besides),
  ].filter(Boolean)
  return { ...parts, rest }
}

const stopped = (besides: HeadlineContext): string =>
  besides.stopped ? 'STOP is pressed; no action runs.' : ''

const stoppedBy = ({ stopped: stop, timeZone }: HeadlineContext): string =>
  stop ? `By ${shown(stop.by)} at ${timeOfDay(stop.at, timeZone)}.` : ''

const waitingFor = ({ waiting = [] }: HeadlineContext): string =>
  waiting.length === 0
    ? ''
    : `${numberWord(waiting.length)} ${waiting.length === 1 ? 'approval is' : 'approvals are'} pending.`

/** Why there is nothing current to say about the cluster. */
const unseenOf = (snapshot: ClusterSnapshot, m: HeadlineContext): Parts | undefined => {
  const { resources, guests } = snapshot.parts
  const unseen = (first: string, ...rest: string[]): Parts => ({
    first: [first],
    rest,
    tone: 'unseen',
  })
  if (resources.at === undefined)
    return resources.failure
      ? unseen(
          'No data from the cluster yet.',
          withStop(shown(resources.failure.text)),
          `Since ${moment(resources.failure.since, m)}.`,
        )
      : unseen('Connecting to the cluster.')
  if (!isFresh(resources, m.now)) return silent(resources, m)
  if (snapshot.nodes.length > 0) return undefined
  return guests.failure?.kind === 'forbidden'
    ? unseen(
        'No permission to read the cluster.',
        withStop(capitalised(shown(guests.failure.text))),
      )
    : unseen('No nodes found.')
}

const silent = ({ at, failure }: SourceStatus, { now, omitsAge }: HeadlineContext): Parts => {
  const isRefused = failure?.kind === 'unauthorized' || failure?.kind === 'forbidden'
  return {
    first: [isRefused ? 'Proxmox rejects the API token.' : 'The cluster is not responding.'],
    rest: [
      isRefused ? withStop(shown(failure.text)) : '',
      omitsAge ? '' : `Updated ${age(at, now)} ago.`,
      'This is the last known state.',
    ],
    tone: 'unseen',
  }
}

const isUp = ({ reach }: NodeState) => reach === 'online'

/** `Four nodes up.`, `3 of 4 nodes up.` */
const stateOf = ({ nodes }: ClusterSnapshot): string => {
  const up = nodes.filter(isUp)
  if (nodes.length === 1) return `${shown(nodes[0]!.name)} is ${up.length === 1 ? 'up' : 'not up'}.`
  return up.length === nodes.length
    ? `${numberWord(nodes.length)} nodes up.`
    : `${up.length} of ${nodes.length} nodes up.`
}

const running = ({ guests }: ClusterSnapshot): string => {
  const real = guests.filter((g) => !g.template)
  const up = real.filter((g) => g.condition === 'running').length
  if (real.length === 0) return ''
  return up === real.length && up > 1
    ? `All ${up} guests are running.`
    : `${up} of ${count(real.length, 'guest')} ${up === 1 ? 'is' : 'are'} running.`
}

const words = [
  'No',
  'One',
  'Two',
  'Three',
  'Four',
  'Five',
  'Six',
  'Seven',
  'Eight',
  'Nine',
  'Ten',
  'Eleven',
  'Twelve',
]
/** As a word up to twelve, for the beginning of a sentence. */
const numberWord = (n: number): string => words[n] ?? String(n)
