/**
 * Switches scenarios on and off while the lab runs. No scenario is triggered by a special name or
 * number that a user could enter by accident.
 */
import { seconds, sleep } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import type { Node } from '../world/types.ts'
import { faults } from './faults.ts'
import type { FaultOptions, FaultSwitch, SwitchOptions } from './targets.ts'

export const SLOW = seconds(4)

export type ScenarioView = {
  name: string
  /** What happens, as a sentence. */
  title: string
  /** Possible targets; the first is the default. */
  targets: string[]
  on: boolean
  target?: string
}
export type LabScenarios = {
  on: (name: string, target?: string, options?: SwitchOptions) => void
  off: (name: string) => void
  list: () => ScenarioView[]
}
/** cut: close the connection before the work; cut-late: after it; stumble: a temporary 500. */
export type Fault = 'cut' | 'cut-late' | 'stumble' | undefined
export type Faults = ReturnType<typeof createScenarios>['faults']

type Options = FaultOptions & { signal: AbortSignal }

export const createScenarios = (options: Options) => {
  const switchboard = createSwitchboard(faults(options))
  return { switches: switchboard.switches, faults: faultsOf(options, switchboard) }
}

type Switchboard = ReturnType<typeof createSwitchboard>

/** Which scenarios are on, with their targets. */
export const createSwitchboard = (scenarios: Record<string, FaultSwitch>) => {
  const active = new Map<string, string>()

  const find = (name: string): FaultSwitch => {
    const found = scenarios[name]
    if (found && Object.hasOwn(scenarios, name)) return found
    throw new AppError('not-found', `There is no scenario "${name}".`, {
      next: `There are: ${Object.keys(scenarios).join(', ')}.`,
    })
  }
  const isOn = (name: string): boolean => {
    const target = active.get(name)
    if (target === undefined) return false
    return find(name).holds?.(target) ?? true
  }

  const switches: LabScenarios = {
    on: (name, target, options = {}) => {
      const scenario = find(name)
      const aim = target || scenario.targets()[0] || ''
      scenario.check?.(aim)
      if (isOn(name)) switches.off(name)
      scenario.on(aim, options)
      active.set(name, aim)
    },
    off: (name) => {
      const scenario = find(name)
      const target = active.get(name)
      active.delete(name)
      if (target !== undefined) scenario.off(target)
    },
    list: () =>
      Object.entries(scenarios).map(([name, { title, targets }]) => {
        const target = isOn(name) ? active.get(name) : undefined
        const view = { name, title, targets: targets(), on: target !== undefined }
        return target ? { ...view, target } : view
      }),
  }

  const isTarget = (name: string, ...at: string[]) => {
    const target = isOn(name) ? active.get(name) : undefined
    return target !== undefined && (target === 'all' || at.includes(target))
  }
  return { switches, isOn, aims: isTarget }
}

/** What the affected code asks. */
const faultsOf = ({ world, signal }: Options, { isOn, aims: isTarget }: Switchboard) => {
  let calls = 0
  return {
    delay: async (at: Node): Promise<void> => {
      if (isTarget('slow-node', at.name)) await sleep(world.clock, SLOW, signal)
    },
    flap: (verb: string): Fault => {
      if (!isOn('api-flaps')) return undefined
      calls += 1
      if (calls % 4 !== 0) return undefined
      if (verb !== 'GET') return 'cut-late'
      return calls % 8 === 0 ? 'cut' : 'stumble'
    },
    revoked: (authid: string): boolean => isTarget('token-revoked', authid),
    /** The error with which a task must fail, if any. */
    taskError: (type: string, id: string): string | undefined => {
      if (!isTarget('task-fails', type, id)) return undefined
      if (type === 'vzstart') return `startup for container '${id}' failed`
      if (type.startsWith('vz'))
        return `command 'lxc-${type.slice(2)} -n ${id}' failed: exit code 1`
      return type.startsWith('qm')
        ? 'start failed: QEMU exited with code 1'
        : `command 'systemctl ${type.replace(/^srv/, '')} ${id}' failed: exit code 1`
    },
  }
}
