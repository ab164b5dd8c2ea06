/** Changes by hand, after which the main service of a guest fails. */
import { AppError } from '../../lib/base/errors.ts'
import { canHaveFiles, giveFiles, locateConfig, writeFile } from '../world/files.ts'
import { insideOf, restartUnit } from '../world/insides.ts'
import { installPackages, logUpgrade, publishService } from '../world/packages.ts'
import type { Guest } from '../world/types.ts'
import type { FaultOptions, FaultSwitch, Finders } from './targets.ts'

export const changeFaults = (
  { world }: FaultOptions,
  { guest, vmids }: Finders,
): Record<string, FaultSwitch> => {
  const targets = (): string[] => vmids().filter((vmid) => canHaveFiles(guest(vmid)))
  const check = (target: string): void => {
    if (!canHaveFiles(guest(target)))
      throw new AppError(
        'invalid',
        `Guest ${target} has no service on a port, or is a VM without an agent.`,
      )
  }
  const edit = (one: Guest, from: string, to: string): void => {
    giveFiles(one)
    const path = locateConfig(one)
    writeFile(one, path, one.data!.files![path]!.text.replace(from, to), world.now())
    restartUnit(insideOf(one).units[0]!, world.now())
  }
  const upgrade = (one: Guest, isBad: boolean): void => {
    giveFiles(one)
    const main = insideOf(one).units[0]!
    const published = publishService(one, { isBad })
    one.data!.isServiceBroken = false
    main.isBroken = one.data!.configError !== undefined
    logUpgrade(one, published.name, published.version, world.now())
    installPackages(one, [published])
    restartUnit(main, world.now())
  }
  return {
    'config-typo': {
      title: 'Somebody makes a typo in the configuration of a service, and restarts it.',
      targets,
      check,
      on: (target) => edit(guest(target), 'timeout: 30', 'timeuot: 30'),
      off: (target) => edit(guest(target), 'timeuot: 30', 'timeout: 30'),
      holds: (target) => guest(target).data?.configError !== undefined,
    },
    'updated-by-hand': {
      title: 'Somebody runs apt upgrade in a guest, and the new version of its service fails.',
      targets,
      check,
      on: (target) => upgrade(guest(target), true),
      off: (target) => upgrade(guest(target), false),
      holds: (target) => guest(target).data?.isServiceBroken === true,
    },
  }
}
