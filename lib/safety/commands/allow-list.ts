/** The allow-list of commands: all rules, indexed by program. */

import { lazy } from '../../base/lazy.ts'
import { rankOf } from '../tiers.ts'
import { changes } from './allowed/changes.ts'
import { containers } from './allowed/containers.ts'
import { disks } from './allowed/disks.ts'
import { files } from './allowed/files.ts'
import { find } from './allowed/find.ts'
import { guestSettings } from './allowed/guest-settings.ts'
import { guests } from './allowed/guests.ts'
import { hardware } from './allowed/hardware.ts'
import { network } from './allowed/network.ts'
import { packages } from './allowed/packages.ts'
import { processes } from './allowed/processes.ts'
import { proxmox } from './allowed/proxmox.ts'
import { scripts } from './allowed/scripts.ts'
import { services } from './allowed/services.ts'
import { shell } from './allowed/shell.ts'
import { storage } from './allowed/storage.ts'
import { system } from './allowed/system.ts'
import { text } from './allowed/text.ts'
import { type CommandRule, type CompiledRule, compileRule, type ParsedArguments } from './rule.ts'

export const rules: readonly CommandRule[] = [
  ...proxmox,
  ...guests,
  ...guestSettings,
  ...storage,
  ...disks,
  ...files,
  ...find,
  ...text,
  ...scripts,
  ...services,
  ...system,
  ...shell,
  ...processes,
  ...network,
  ...containers,
  ...hardware,
  ...packages,
  ...changes,
]

export type MatchedRule = { rule: CommandRule; given: ParsedArguments }

export type AllowList = {
  /** The rule with the lowest tier that allows these arguments. */
  find(program: string, args: readonly string[]): MatchedRule | undefined
  size: number
}

export const createAllowList = (all: readonly CommandRule[] = rules): AllowList => {
  const byProgram = lazy(() => compileByProgram(all))
  return {
    size: all.length,
    find(program, args) {
      for (const { rule, parse } of byProgram().get(program) ?? []) {
        const given = parse(args)
        if (given) return { rule, given }
      }
      return undefined
    },
  }
}

const compileByProgram = (all: readonly CommandRule[]) => {
  const byProgram = new Map<string, CompiledRule[]>()
  for (const rule of all) {
    const compiled = compileRule(rule)
    const others = byProgram.get(compiled.program) ?? []
    byProgram.set(compiled.program, [...others, compiled])
  }
  for (const list of byProgram.values())
    list.sort((a, b) => rankOf(a.rule.tier) - rankOf(b.rule.tier) || b.sub.length - a.sub.length)
  return byProgram
}
