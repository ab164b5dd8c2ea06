import { someOf } from '../../lib/base/format.ts'
import { parseKey } from '../../lib/base/keys.ts'
import { refIn } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ApplicationState, JudgedApplication } from '../../lib/cluster/applications/types.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { StateSign as Sign } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import { isDown, isShown, listAllReadings, type RingReading } from '../jarvis/readings.ts'
import type { PanelData } from '../panels/types.ts'

/** A ping or push check belongs to no application, and has a tile of its own. */
export type Tile = Pick<RingReading, 'guest' | 'node'> & {
  application: JudgedApplication | undefined
  incident: number | undefined
  name: string
  foundName?: string | undefined
  href: string
  state: ApplicationState
  checks: readonly string[]
  isHidden: boolean
}

/** The worst state comes first. */
export const SIGNS: Record<ApplicationState, Sign> = {
  down: 'failed',
  degraded: 'attention',
  unknown: 'unknown',
  up: 'well',
  stopped: 'off',
  removed: 'off',
}
const ORDER = Object.keys(SIGNS)

const OF_A_CHECK: Partial<Record<RingReading['is'], ApplicationState>> = {
  up: 'up',
  off: 'stopped',
  unsteady: 'degraded',
}

/** The tiles, the ring and the chat all tell this state. */
export const judgeReading = (reading: Omit<RingReading, 'place'>): ApplicationState => {
  const { application, is, guest, node } = reading
  if (isDown(reading)) return application?.state === 'degraded' ? 'degraded' : 'down'
  if (!application) return OF_A_CHECK[is] ?? 'unknown'
  if (guest?.condition === 'stopped' || guest?.condition === 'paused') return 'stopped'
  if (node && node.reach !== 'online' && is !== 'up') return node.planned ? 'stopped' : 'unknown'
  return application.state === 'up' && is === 'unsteady' ? 'degraded' : application.state
}

const toTile = (reading: RingReading): Tile => {
  const { application, incident, guest, node, name, checks = [] } = reading
  return {
    application,
    incident,
    guest,
    node,
    checks,
    name: application?.name ?? name,
    foundName: application?.foundName,
    href: application ? paths.app(application.id) : paths.check(name),
    state: judgeReading(reading),
    isHidden: !isShown(reading),
  }
}

const byName = (a: Tile, b: Tile): number => (a.name.toLowerCase() < b.name.toLowerCase() ? -1 : 1)

/** The worst come first, and then all go by name. */
export const listTiles = (snapshot: ClusterSnapshot, extra: PanelData): Tile[] =>
  listAllReadings(snapshot, extra)
    .filter(({ kind }) => kind === 'service' || kind === 'unchecked')
    .map(toTile)
    .sort((a, b) => ORDER.indexOf(a.state) - ORDER.indexOf(b.state) || byName(a, b))

/** Returns `15 up, 1 down`. */
export const countStates = (tiles: readonly Tile[]): string =>
  [...new Set(['up', ...ORDER])]
    .flatMap((state) => {
      const { length } = tiles.filter((one) => one.state === state)
      return length > 0 ? `${length} ${state}` : []
    })
    .join(', ')

/** Returns `Immich and Jellyfin are degraded.` for each of these states that a tile has. The names are not cleaned. */
export const describeStates = (
  tiles: readonly Pick<Tile, 'name' | 'state'>[],
  states: readonly ApplicationState[],
): string =>
  states
    .flatMap((state) => {
      const names = tiles.filter((one) => one.state === state).map(({ name }) => name)
      return names.length > 0
        ? `${someOf(names, 6)} ${names.length > 1 ? 'are' : 'is'} ${state}.`
        : []
    })
    .join(' ')

type Hosted = Pick<JudgedApplication, 'site' | 'machine' | 'machineName'>

/** Returns `103 docker` or `node pve`. */
export const nameHome = ({ site, machine, machineName }: Hosted): string => {
  if (!machine) return 'outside'
  const { kind, ref } = parseKey(machine)
  return shown(
    kind === 'node' ? `node ${refIn(site, ref)}` : `${refIn(site, ref)} ${machineName ?? ''}`,
  )
}

export const linkHome = ({ site, machine = '' }: Hosted): string => {
  const { kind, ref } = parseKey(machine)
  return kind === 'node' ? paths.node(refIn(site, ref)) : paths.guest(refIn(site, ref))
}
