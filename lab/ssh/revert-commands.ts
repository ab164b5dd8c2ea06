/** How the job of `change_revert` reads and restarts the units and containers of a simulated guest. */

import { DOCKER_IN, insideOf, type LabUnit, restartUnit } from '../world/insides.ts'
import { type Answer, lines, type Place } from '../world/place.ts'
import type { World } from '../world/world.ts'
import type { Container } from './docker.ts'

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

export const revertScripts: Record<
  string,
  (words: string[], place: Place, world: World) => Answer
> = {
  'revert-states': (words, place, world) =>
    lines(
      ...findUnits(words, place).map(describeRun),
      ...findContainers(words, place, world).map((one) => describeContainerRun(one, world)),
      'end',
    ),
  'revert-compose'([name], place, world) {
    for (const one of findContainers([`container:${name}`], place, world)) world.docker.restart(one)
    return lines('started', 'end')
  },
  'revert-restart'(words, place, world) {
    for (const unit of findUnits(words, place)) restartUnit(unit, world.now())
    for (const one of findContainers(words, place, world)) world.docker.restart(one)
    return lines('end')
  },
}
