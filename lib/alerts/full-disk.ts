/** While the disk is full, neither incidents nor alerts can be stored, so these are sent past the outbox. */
import { headlineOf } from '../base/account/problem.ts'
import { type Clock, days, isWithin } from '../base/clock.ts'
import type { Bus } from '../base/event-bus.ts'
import { harmless } from '../base/sanitize.ts'
import { paths } from '../base/urls.ts'
import type { Events } from '../events/types.ts'
import type { PresentProblem } from '../incidents/incidents.ts'
import type { Message } from './types.ts'

export type FullDiskOptions = {
  clock: Pick<Clock, 'now'>
  bus: Pick<Bus<Events>, 'on'>
  /** What is wrong now; `incident` is 0 if it could not be stored. */
  problems?: (() => readonly PresentProblem[]) | undefined
  link(path: string): string | undefined
  /** Sends to the channels for critical alerts, once. */
  send(message: Message): void
}

const MOST_NAMED = 30
const NO_REPAIRS = 'Jarvis repairs nothing until there is room on the disk with its data folder.'

/** Returns the functions that stop listening. */
export const listenForFullDisk = (options: FullDiskOptions): (() => void)[] => {
  const { clock, bus, link, send } = options
  const toldAt = new Map<string, number>()
  let isFull = false

  const isFirstToday = (key: string): boolean => {
    const last = toldAt.get(key)
    if (last !== undefined && isWithin(last, days(1), clock.now())) return false
    toldAt.set(key, clock.now())
    return true
  }

  const tellDisk = ({ text }: Events['disk.full']) => {
    isFull = true
    if (!isFirstToday('disk')) return
    send({
      topic: 'warning',
      severity: 'crit',
      subject: 'Jarvis cannot save anything',
      text: `${harmless(text)}\n${NO_REPAIRS} Only new critical problems are sent meanwhile.`,
      url: link(paths.hud()),
    })
  }

  const tellProblems = () => {
    const unstored = (isFull ? (options.problems?.() ?? []) : []).filter(
      (p) => p.incident === 0 && p.severity === 'crit' && p.object !== 'jarvis',
    )
    const [first, ...others] = unstored.filter(({ id }) => isFirstToday(id))
    if (!first) return
    const also = others.slice(0, MOST_NAMED).map((one) => `Also: ${headlineOf(one)}`)
    send({
      ...{ topic: 'critical', severity: 'crit', kind: first.kind, object: first.object },
      subject: headlineOf(first),
      text: [...also, NO_REPAIRS].join('\n'),
      url: link(paths.hud()),
    })
  }

  return [
    bus.on('disk.full', tellDisk),
    bus.on('disk.back', () => {
      isFull = false
    }),
    bus.on('cluster.polled', tellProblems),
  ]
}
