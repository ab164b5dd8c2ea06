/** Faults that only the slow readings of a node show. */
import { AppError } from '../../lib/base/errors.ts'
import { type Ailment, ailments, hasAilment, setAilment } from '../world/ailments.ts'
import type { FaultSwitch, Finders } from './targets.ts'

export const ailmentFaults = ({ node, preferred }: Finders): Record<string, FaultSwitch> => {
  const names = Object.keys(ailments) as Ailment[]
  const parse = (target: string) => {
    const [name = '', ailment = ''] = target.split('/')
    const found = names.find((n) => n === ailment)
    if (!found)
      throw new AppError('invalid', `There is no fault "${ailment}".`, {
        next: `Try ${names.map((n) => `${name}/${n}`).join(', ')}.`,
      })
    return { at: node(name), ailment: found }
  }
  const set = (target: string, isOn: boolean) => {
    const { at, ailment } = parse(target)
    setAilment(at, ailment, isOn)
  }
  return {
    'node-ails': {
      title:
        'Something is wrong on a node that only a probe finds: a service within minutes, a disk or a setting within hours.',
      targets: () => preferred('pve').flatMap((name) => names.map((n) => `${name}/${n}`)),
      check: parse,
      on: (target) => set(target, true),
      off: (target) => set(target, false),
      holds: (target) => {
        const { at, ailment } = parse(target)
        return hasAilment(at, ailment)
      },
    },
  }
}
