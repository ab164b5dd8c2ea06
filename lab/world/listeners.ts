/** Who answers on a port of a simulated guest, and how. */
import type { Conduct } from './conduct.ts'
import { DOCKER_IN, insideOf } from './insides.ts'
import { seesEmptyShare } from './node-devices.ts'
import { type Guest, isRunning } from './types.ts'
import type { World } from './world.ts'

/** As seen from inside the guest. */
export const answerOn = (guest: Guest, port: number, world: World): Conduct['answers'] => {
  const { docker } = world
  const { units, full, freed } = insideOf(guest)
  const isFull = full.size > 0 && freed.size === 0
  const containers = guest.vmid === DOCKER_IN ? docker.containers : []
  const service =
    units.find(({ state, tcp }) => state === 'active' && tcp.includes(port)) ??
    containers.find(
      (one) =>
        !docker.isCrashing(one) &&
        docker.stateOf(one).running &&
        one.ports.some(({ host }) => host === port),
    )
  if (!service) return 'closed'
  if (insideOf(guest).isFrozen) return 'silent'
  return (
    service.conduct?.answers ??
    (isFull || seesEmptyShare(guest, world.node(guest.node)!) ? 500 : 200)
  )
}

/** A proxy answers 502 for a site whose application does not listen. */
export const answerFor = (
  guest: Guest,
  port: number,
  world: World,
  url?: string,
): ReturnType<typeof answerOn> => {
  const own = answerOn(guest, port, world)
  const site = url && insideOf(guest).sites?.find(({ name }) => name === new URL(url).hostname)
  if (!site || own !== 200) return own
  const [ip, upstreamPort] = site.upstream.split(':')
  const upstream = world.guests.find((one) => one.net.ip === ip && isRunning(one))
  const answer = upstream ? answerOn(upstream, Number(upstreamPort), world) : 'closed'
  return answer === 'closed' ? 502 : answer
}
