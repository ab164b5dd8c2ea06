/** How the job of `change_revert` reads and restarts the units and containers of a simulated guest. */

import { createHash } from 'node:crypto'
import { parseDocument } from 'yaml'
import { DOCKER_IN, insideOf, type LabUnit, restartUnit } from '../world/insides.ts'
import { type Answer, lines, type Place } from '../world/place.ts'
import type { World } from '../world/world.ts'
import type { Container } from './docker.ts'
import { listOwnContainers } from './image-commands.ts'

const CONDITIONS: Record<string, string> = { active: 'running', failed: 'failed', inactive: 'off' }

const findUnits = (words: string[], { guest }: Place): LabUnit[] =>
  insideOf(guest!).units.filter(({ name }) => words.includes(`unit:${name}`))

const describeRun = ({ name, state }: LabUnit): string =>
  `unit:${name} ${CONDITIONS[state] ?? 'starting'}`

const findContainers = (words: string[], { guest }: Place, { docker }: World): Container[] =>
  docker.containers.filter(
    ({ name }) => guest?.vmid === DOCKER_IN && words.includes(`container:${name}`),
  )

const describeContainerRun = (one: Container, { docker }: World): string => {
  const { running, code } = docker.stateOf(one)
  if (!running) return `container:${one.name} ${code === 1 ? 'failed' : 'off'}`
  return `container:${one.name} ${docker.isCrashing(one) ? 'looping' : 'running'}`
}

const findOwn = (words: string[], { guest }: Place, world: World) =>
  listOwnContainers(world, guest!).filter(({ name }) => words.includes(`container:${name}`))

const addService = (
  { project = '' }: Container,
  service: string,
  composeFile: string,
  { docker, now }: World,
): Container => {
  const name = `${project}-${service}-1`
  const container: Container = {
    id: createHash('sha256').update(name).digest('hex'),
    name,
    project,
    service,
    image: String(parseDocument(composeFile).getIn(['services', service, 'image'])),
    command: service,
    createdAt: now(),
    ports: [],
    restart: 'unless-stopped',
    restarts: 0,
    memory: 2 ** 25,
    state: { running: true, since: now(), code: 0, isByHand: false },
    log: [],
  }
  docker.containers.push(container)
  return container
}

export const revertScripts: Record<
  string,
  (words: string[], place: Place, world: World) => Answer
> = {
  'revert-states': (words, place, world) =>
    lines(
      ...findUnits(words, place).map(describeRun),
      ...findContainers(words, place, world).map((one) => describeContainerRun(one, world)),
      ...findOwn(words, place, world).map(
        ({ name, runs, isStopped }) =>
          `container:${name} ${isStopped ? 'off' : runs ? 'running' : 'failed'}`,
      ),
      'end',
    ),
  'revert-compose'([name, file = '', , adds = '', drops = ''], place, world) {
    const { docker } = world
    const [own] = findContainers([`container:${name}`], place, world)
    if (!own) return lines('started', 'end')
    const findMember = (service: string): Container | undefined =>
      docker.containers.find((one) => one.project === own.project && one.service === service)
    for (const dropped of drops.split(' ').flatMap((service) => findMember(service) ?? []))
      docker.containers.splice(docker.containers.indexOf(dropped), 1)
    const added = adds
      .split(' ')
      .filter(Boolean)
      .map(
        (service) =>
          findMember(service) ??
          addService(own, service, place.guest!.data!.files![file]!.text, world),
      )
    docker.restart(own)
    return lines('started', ...added.map((one) => `added ${one.name}`), 'end')
  },
  'revert-find-lock': ([path], { guest }) =>
    lines(
      ...insideOf(guest!)
        .units.filter(({ pidFile }) => pidFile === path)
        .map(() => `found ${path} ${path}`),
      'end',
    ),
  'revert-move-lock'([verb, path], { guest }) {
    const unit = insideOf(guest!).units.find(({ pidFile }) => pidFile === path)
    if (unit && verb === 'remove') Object.assign(unit, { pidFile: undefined, isBroken: false })
    return lines(...(verb === 'check' ? ['before-boot'] : []), 'end')
  },
  'application-stop'(words, place, world) {
    for (const unit of findUnits(words, place))
      Object.assign(unit, { state: 'inactive', stoppedAt: world.now() })
    for (const one of findContainers(words, place, world)) world.docker.stop(one)
    const inside = insideOf(place.guest!)
    inside.stoppedContainers ??= new Set()
    for (const { name } of findOwn(words, place, world)) inside.stoppedContainers.add(name)
    return lines('end')
  },
  'revert-restart'(words, place, world) {
    for (const unit of findUnits(words, place)) restartUnit(unit, world.now())
    for (const one of findContainers(words, place, world)) world.docker.restart(one)
    if (place.guest?.vmid === DOCKER_IN && words.includes('unit:docker.service'))
      for (const one of world.docker.containers.filter(({ state }) => state.running))
        world.docker.restart(one)
    for (const { name } of findOwn(words, place, world))
      insideOf(place.guest!).stoppedContainers?.delete(name)
    return lines('end')
  },
}
