import { AppError } from '../../lib/base/errors.ts'
import { POOL_FAULTS, poolFaultsOf, poolOf } from '../world/pool-faults.ts'
import type { FaultOptions, FaultSwitch, Finders } from './targets.ts'

/** Its targets are a node and a state: `agent1/suspended`. */
export const poolFault = ({ world }: FaultOptions, { node }: Finders): FaultSwitch => {
  const storagesOn = (name: string) => world.storagesOn(name).filter(poolOf)
  const parse = (target: string) => {
    const [name = '', state = ''] = target.split('/')
    const fault = POOL_FAULTS.find((one) => one === state)
    if (!fault)
      throw new AppError('invalid', `A pool has no fault "${state}".`, {
        next: `Try ${POOL_FAULTS.map((one) => `${name}/${one}`).join(', ')}.`,
      })
    return { at: node(name), fault }
  }
  return {
    title: 'The ZFS pool of a node has a fault. Jarvis reads pools every five minutes.',
    targets: () =>
      world.nodes
        .filter(({ name }) => storagesOn(name).length > 0)
        .flatMap(({ name }) => POOL_FAULTS.map((fault) => `${name}/${fault}`)),
    check: parse,
    on(target) {
      const { at, fault } = parse(target)
      poolFaultsOf(at).add(fault)
      if (fault === 'missing')
        for (const storage of storagesOn(at.name)) storage.unpluggedAt = world.now()
    },
    off(target) {
      const { at, fault } = parse(target)
      poolFaultsOf(at).delete(fault)
      if (fault === 'missing') for (const storage of storagesOn(at.name)) delete storage.unpluggedAt
    },
  }
}
