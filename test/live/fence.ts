/** Keeps the Jarvis of a drill away from everything that the drill has not made. */

import { runbooks } from '../../lib/assistant/runbooks/registry.ts'
import { paths } from '../../lib/base/urls.ts'
import { LIMITS } from '../../lib/safety/limits.ts'
import type { Child } from './child.ts'

const FOR_GUESTS = [
  'start-guest',
  'resume-guest',
  'unlock-guest',
  'raise-memory',
  'grow-disk',
  'grow-volume',
  'retry-backup',
  'restart-checked-service',
  'restart-guest-unit',
  'start-guest-container',
  'thaw-guest',
]
const FOR_NODES = ['restart-pvestatd', 'start-api', 'start-service']

/** The value of `repairs.off`. A runbook that is added later is off until a drill needs it. */
export const runbooksOff = (isDisposable: boolean): string[] =>
  runbooks
    .map(({ name }) => name)
    .filter((name) => !FOR_GUESTS.includes(name) && !(isDisposable && FOR_NODES.includes(name)))

export type ClusterView = {
  guests: { vmid: number; condition: string }[]
  nodes: { name: string }[]
}

/** Returns a function that fences the guests and nodes that are new. `own`: keys such as `guest/990000`. */
export const createFence = (child: Child, node: string, own: ReadonlySet<string>) => {
  const fenced = new Set<string>([`node/${node}`])
  const once = async (key: string, path: string, body: object): Promise<void> => {
    if (own.has(key) || fenced.has(key)) return
    await child.json(path, body)
    fenced.add(key)
  }
  return async ({ guests, nodes }: ClusterView): Promise<void> => {
    for (const { name } of nodes)
      await once(`node/${name}`, paths.quiet(), { object: `node/${name}`, hours: 24 })
    for (const { vmid } of guests) {
      const exception = { vmid, allows: 'nothing', why: 'not part of the drill' }
      await once(`guest/${vmid}`, paths.machinesAction('exceptions'), exception)
    }
  }
}

/** A drill has more faults in an hour than the default limits allow repairs. */
export const allowRepairs = async (child: Child): Promise<void> => {
  await child.json(paths.machinesAction('level'), { level: 5, agreed: 5 })
  const limits = Object.fromEntries(Object.keys(LIMITS).map((name) => [name, 200]))
  await child.json(paths.machinesAction('limits'), limits)
}
