/** Docker containers as rows of the list of services. */

import { someOf } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { GuestContainer } from '../../lib/cluster/inside/types.ts'
import { whenOf } from '../cluster/time-range.ts'
import type { Moment } from '../components/panel-state.ts'
import { domId, shown } from '../components/safe-text.ts'
import { type CheckRow, type ServiceRow, table } from '../panels/checks.ts'
import type { Status } from './state.ts'

/** `host`: the name of its guest, or a host of jarvis.yaml. `isMissed`: it has failed, and should run. */
export type ListedContainer = GuestContainer & {
  host: string
  guest?: string
  ports: number[]
  isMissed: boolean
}
/** `unseen`: the names of guests that may run more. */
export type Containers = { found: ListedContainer[]; unseen: string[] }

const statusOf = ({ state, health, isLooping, isMissed }: ListedContainer): Status => {
  if (isLooping || isMissed) return 'down'
  if (state !== 'running') return 'paused'
  return health === 'unhealthy' ? 'retrying' : 'up'
}

const wordsOf = ({ state, health, isLooping, exitCode }: ListedContainer): string => {
  if (isLooping) return 'restart loop'
  if (state === 'exited') return exitCode ? `stopped with exit code ${exitCode}` : 'stopped'
  return health ? `${state}, ${health}` : state
}

export const containerRow = (one: ListedContainer, moment: Moment): ServiceRow => ({
  id: domId('container', `${one.guest ?? one.host}/${one.name}`),
  name: shown(one.name),
  container: shown(one.name),
  href: one.guest
    ? `${paths.guest(one.guest)}#docker`
    : `${paths.services()}?q=${encodeURIComponent(one.host)}`,
  is: statusOf(one),
  status: wordsOf(one),
  since: one.end?.at ? whenOf(one.end.at, moment) : undefined,
  target: one.ports.length > 0 ? `port ${someOf(one.ports.map(String))}` : '',
  guest: one.guest ?? '',
  host: shown(one.host),
})

const isCheckOf = ({ guest, source }: CheckRow, container: ListedContainer): boolean => {
  if (guest !== container.guest) return false
  const owner = source.owner ?? source.likelyOwner
  if (!owner) return container.ports.some((port) => port === source.check.port)
  return owner.kind === 'container' && owner.name === container.name
}

/** A container shares the row of its check. A fault of the container shows there even while the check passes. */
export const joinContainers = (
  checks: readonly CheckRow[],
  containers: readonly ListedContainer[],
  moment: Moment,
): ServiceRow[] => {
  const unchecked = new Set(containers)
  const joined = checks.map((row): ServiceRow => {
    const own = containers.find((one) => isCheckOf(row, one))
    if (!own) return row
    unchecked.delete(own)
    const { container, is, status } = containerRow(own, moment)
    if (is === 'up') return { ...row, container }
    return {
      ...row,
      container,
      is: row.is === 'up' && is !== 'paused' ? 'retrying' : row.is,
      status: `${row.status} (container: ${status})`,
    }
  })
  const others = [...unchecked].map((one) => containerRow(one, moment))
  return [...joined, ...table.sorted(others, 'name')]
}

export const unseenNote = ({ unseen }: Containers): string =>
  `Docker containers are from the last reading of each running guest.${unseen.length > 0 ? ` Jarvis does not know those of ${shown(someOf(unseen))}.` : ''}`
