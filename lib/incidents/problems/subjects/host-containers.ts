/** The containers on the hosts of `containers.hosts`. Jarvis reads them as it reads those in guests. */

import { minutes } from '../../../base/clock.ts'
import { keyOf, parseKey } from '../../../base/keys.ts'
import { nameOf } from '../../../base/sanitize.ts'
import type { GuestContainer } from '../../../cluster/inside/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { listMachines, type MachineState } from '../../../cluster/state/machines.ts'
import { isOpen } from '../../diagnosis/scene.ts'
import type { Repair } from '../../repairs/repair.ts'
import { FACT, failure, lasting, subject } from '../define.ts'
import { MAX_PER_GUEST } from '../inside-rules.ts'
import { type ManualFor, type Reasoned, sh } from '../manual.ts'
import type { Finding, ProblemRule, Scene } from '../types.ts'
import { pageLine } from '../words.ts'
import { loopCommands, loopOf, namesOf } from './inside.ts'

const listHosts = ({ probes }: Scene): [string, GuestContainer[]][] => {
  const read = probes.cluster('hostContainers')
  return read.isKnown ? Object.entries(read.value) : []
}

const objectOf = (host: string, name: string): string =>
  keyOf('container', host.toLowerCase(), name)

const about = (host: string, { name }: GuestContainer): { object: string; name: string } => ({
  object: objectOf(host, name),
  name: `${nameOf(name)} on ${nameOf(host)}`,
})

const sees: ProblemRule['sees'] = (scene, object) =>
  listHosts(scene).some(([host]) => object.startsWith(objectOf(host, '')))

const SINCE_START = { key: 'since-start', label: 'Unhealthy since', value: 'its first hour' }

/** A container that migrates its database after an update fails its health check too, perhaps for hours. */
const mayBeStarting = (scene: Scene, host: string, container: GuestContainer): boolean => {
  const [open] = scene.openOn?.('container.unhealthy', objectOf(host, container.name)) ?? []
  const wasStarting = open?.evidence.some(({ key }) => key === SINCE_START.key)
  return wasStarting === true || container.isYoung === true
}

/** Docker never restarts a container because it is unhealthy. */
const unhealthy: ProblemRule = {
  reads: 'hostContainers',
  find: (scene) =>
    listHosts(scene).flatMap(([host, containers]) =>
      containers
        .filter(({ state, health }) => state === 'running' && health === 'unhealthy')
        .map((container) => {
          const isStarting = mayBeStarting(scene, host, container)
          const log = `docker logs ${nameOf(container.name)}`
          const evidence = [pageLine('Health', 'unhealthy')]
          if (isStarting) evidence.push(SINCE_START)
          return {
            ...about(host, container),
            says: 'fails its health check',
            severity: 'warn',
            evidence,
            nextStep: isStarting
              ? `Read its log before you restart it, because it may be migrating its data: ${log}`
              : `See why, then restart it: ${log}`,
            mayRepair: isStarting ? false : undefined,
          }
        }),
    ),
  sees,
}

/** A host is a guest or a node if a look has found any of its containers. */
const findHost = (
  containers: GuestContainer[],
  { snapshot, inside }: Scene,
): MachineState | undefined => {
  const ids = new Set(containers.map(({ id }) => id))
  return listMachines(snapshot).find((machine) =>
    inside?.(machineKey(machine))?.containers?.some(({ id }) => ids.has(id)),
  )
}

/** An open incident would be called resolved, and an owner's runbook for this kind would no longer run. */
const staysLoopOfHost = (finding: Finding, scene: Scene): boolean =>
  isOpen(scene, 'container.loop', finding.object) ||
  scene.hasOwnRunbook?.({ ...finding, id: '', kind: 'container.loop' }) === true

/** Whether the owner has muted the loop of a node's container under the name that it has on its host. */
export const isMutedOnHost = ({ object, detail }: Finding, scene: Scene): boolean => {
  const own = scene.inside?.(object)?.containers?.find(({ name }) => name === detail)
  return listHosts(scene).some(
    ([host, containers]) =>
      own &&
      containers.some(({ id }) => id === own.id) &&
      scene.isMuted?.({ kind: 'container.loop', object: objectOf(host, own.name) }),
  )
}

const loop: ProblemRule = {
  reads: 'hostContainers',
  find: (scene) =>
    listHosts(scene).flatMap(([host, containers]) => {
      const looping = containers.filter(({ isLooping }) => isLooping)
      if (looping.length === 0) return []
      const machine = findHost(containers, scene)
      if (machine && machine.kind !== 'node') return []
      const rankOf = ({ name }: GuestContainer): number =>
        isOpen(scene, 'container.loop', objectOf(host, name)) ? 0 : 1
      looping.sort((a, b) => rankOf(a) - rankOf(b))
      const rest = namesOf(looping.slice(MAX_PER_GUEST).map(({ name }) => name))
      const found = looping.slice(0, MAX_PER_GUEST).map(
        (container, i): Finding => ({
          ...about(host, container),
          says: `is in a restart loop${rest && i === MAX_PER_GUEST - 1 ? `, like ${rest}` : ''}`,
          severity: 'warn',
          ...loopOf(container),
        }),
      )
      return machine ? found.filter((one) => staysLoopOfHost(one, scene)) : found
    }),
  sees,
}

const restartContainer: Repair = {
  name: 'restart-container',
  title: 'Restart container',
  phrase: [['restart', 'the container']],
  when: 'Docker reports a running container as unhealthy. If it has been so since its first hour, that waits for a click. A stopped container stays off.',
  tools: ['docker_restart'],
  steps: ({ object }) => {
    const [host, container] = parseKey(object).ref.split('/')
    return [{ tool: 'docker_restart', args: { host, container } }]
  },
  overWithinMs: minutes(3),
  onRealNode: 'yes',
}

const restartInDocker: ManualFor = ({ problem }) => {
  const [on, name = ''] = parseKey(problem.object).ref.split('/')
  return {
    commands: [
      ['Read its log', sh`docker logs --tail 100 ${name}`],
      ['Restart it', sh`docker restart ${name}`],
    ],
    on,
    tab: undefined,
  }
}

const loopOnHost: Reasoned = ({ problem }) => {
  const [on, name = ''] = parseKey(problem.object).ref.split('/')
  return { ...loopCommands(name), on, tab: undefined }
}

export const hostContainerProblems = subject({
  'container.unhealthy': failure('Docker container unhealthy', unhealthy, FACT, {
    recovery: '{name} no longer fails its health check',
    repair: restartContainer,
    manual: restartInDocker,
  }),
  // The wait is longer than it takes to find the container in a guest, which then has the incident.
  'container.loop': failure('Docker restart loop', loop, lasting(minutes(6), minutes(2)), {
    recovery: '{name} no longer crashes',
    manual: loopOnHost,
  }),
})
