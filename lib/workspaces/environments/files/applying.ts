/** Decides what of a changed file a built environment can take, and what that needs. Pure. */
import {
  identify,
  type ProvisionStep,
  portSteps,
  provisionSteps,
  scriptsAtStart,
} from '../build/provision-scripts.ts'
import { listOpenPorts, replacePorts } from '../services/closed-ports.ts'
import { differencesOf, type SettingDiff } from './differences.ts'
import type { ResolvedEnvironment } from './schema.ts'

export type Applying = {
  /** The settings afterwards. */
  settings: ResolvedEnvironment
  changes: SettingDiff[]
  /** What only a new build can change. */
  needsRebuild: SettingDiff[]
}

/** The lease has its own button, and a disk cannot shrink. */
export const planApplying = (present: ResolvedEnvironment, file: ResolvedEnvironment): Applying => {
  const { cores, memory, swap, onboot, tags, disk } = file.platform
  const wanted = { ...file, name: present.name, file: file.name, lifetime: present.lifetime }
  const settings: ResolvedEnvironment = {
    ...wanted,
    platform: { ...present.platform, cores, memory, swap, onboot, tags },
    network: present.network,
    helper_script: present.helper_script,
    access: { ...file.access, user: present.access.user },
    closed_ports: replacePorts(present.closed_ports, file.closed_ports),
  }
  settings.platform.disk = Math.max(disk, present.platform.disk)
  // Jarvis writes the keys of root only when it creates the container.
  if (present.access.user === 'root') settings.access = present.access
  return {
    settings,
    changes: differencesOf(present, settings),
    needsRebuild: differencesOf(settings, wanted),
  }
}

export const compareWithFile = (
  present: ResolvedEnvironment,
  file: ResolvedEnvironment,
): SettingDiff[] => {
  const { changes, needsRebuild } = planApplying(present, file)
  return [...changes, ...needsRebuild.map((one) => ({ ...one, needsRebuild: true }))]
}

export const scriptsOf = (settings: ResolvedEnvironment): ProvisionStep[] => [
  ...provisionSteps(settings),
  ...scriptsAtStart(settings),
]

/** Without the packages and files that are there already, which the owner may have changed since. */
export const onlyNew = (
  present: ResolvedEnvironment,
  wanted: ResolvedEnvironment,
): ResolvedEnvironment => {
  const newIn = <T>(old: readonly T[], all: readonly T[]): T[] =>
    all.filter((one) => !old.some((other) => JSON.stringify(other) === JSON.stringify(one)))
  const { provision } = present
  return {
    ...wanted,
    provision: {
      packages: newIn(provision.packages, wanted.provision.packages),
      files: newIn(provision.files, wanted.provision.files),
      scripts: newIn(provision.scripts, wanted.provision.scripts),
    },
    on_start: newIn(present.on_start, wanted.on_start),
  }
}

export const findNewScripts = (
  present: ResolvedEnvironment,
  wanted: ResolvedEnvironment,
): ProvisionStep[] => {
  // The disk may still have the rules of a port that was found open, so the record does not tell what is there.
  const sure = listOpenPorts(present).length > 0 ? { ...present, closed_ports: undefined } : present
  const known = [sure, onlyNew(sure, sure)].flatMap((settings) =>
    scriptsOf(settings).map((step) => identify(step, present)),
  )
  const added = onlyNew(present, wanted)
  return scriptsOf(added).filter((step) => !known.includes(identify(step, added)))
}

/** A reset takes the container back to its build. What Jarvis enforces from outside stays, and so do the closed ports. */
export const settingsAfterReset = (
  present: ResolvedEnvironment,
  built: ResolvedEnvironment,
): ResolvedEnvironment => {
  const { platform, provision, access } = built
  const { agent, version } = built.claude ?? {}
  const claude = built.claude && present.claude && { ...present.claude, agent, version }
  const closed_ports = replacePorts(built.closed_ports, present.closed_ports)
  return { ...present, platform, provision, access, claude, closed_ports }
}

/** The clean state has the rules of the build, so a reset has to repeat what was applied since. */
export const findPortSteps = (
  built: ResolvedEnvironment,
  present: ResolvedEnvironment,
): ProvisionStep[] => {
  const known = portSteps(built).map((step) => identify(step, built))
  return portSteps(settingsAfterReset(present, built)).filter(
    (step) => !known.includes(identify(step, present)),
  )
}
