/** Tells from a look whether the next one must come soon. Pure. */
import { minutes } from '../../../base/clock.ts'
import { downUnitsOf, isFull } from '../faults.ts'
import { isCoreInDoubt } from '../home-assistant.ts'
import { type Inside, LASTS_MS } from '../types.ts'
import { failingContainersIn } from './suspects.ts'

const failuresIn = (inside: Inside | undefined): string =>
  [
    ...(inside ? downUnitsOf(inside) : []).map(({ name }) => name),
    ...failingContainersIn(inside).map(({ name }) => name),
    ...(inside?.missingMounts ?? []).map(({ path }) => path),
    ...(inside?.frozen ?? []).map(({ name }) => name),
    ...(inside?.silentShares ?? []),
  ].join()

/** A container counts as looping until it has run for a while. */
const mayHaveRecovered = ({ containers = [] }: Inside): boolean =>
  containers.some(({ isLooping, state }) => isLooping && state === 'running')

/** The next looks tell whether a service that had failed lasts, and opens its ports. */
const hasJustStarted = ({ at, examined }: Inside): boolean =>
  (examined?.services ?? []).some(
    ({ startedAt = 0, closedPorts = [] }) =>
      at - startedAt < (closedPorts.length > 0 ? minutes(10) : LASTS_MS),
  )

/** That is critical, so somebody is about to make room and waits for the incident to end. */
const hasFullFileSystem = ({ fileSystems = [] }: Inside): boolean =>
  fileSystems.some(({ bytes, inodes }) => isFull(bytes) || isFull(inodes))

export const needsLookSoon = (inside: Inside, before: Inside | undefined, at: number): boolean =>
  // A second look confirms what is new before it counts as a problem.
  failuresIn(inside) !== failuresIn(before) ||
  mayHaveRecovered(inside) ||
  hasJustStarted(inside) ||
  hasFullFileSystem(inside) ||
  Boolean(inside.readOnlyMounts?.length) ||
  // Only a look can end an outage of Home Assistant's Core.
  Boolean(inside.supervisor && (inside.examined || isCoreInDoubt(inside, at)))
