/** Checks the level, the circuit breaker, protected objects and where Jarvis runs. */

import type { Config } from '../../../base/config/config.ts'
import type { DoctorOptions } from './doctor.ts'
import { bad, type DoctorFinding, ok, warn } from './finding.ts'

/** What machines may do, from the running server or its database. */
export type SafetyStatus = { level: number; set: number; breaker: string | null }

/** What only a running server knows, because it polls the cluster. */
export type ServerSeen = SafetyStatus & {
  protectionKnown: boolean
  self: { told: string | null; found: string | null }
}

export const checkSafety = async (
  config: Config,
  server: { safety?: ServerSeen | undefined } | undefined,
  { safety: policy, levels }: Pick<DoctorOptions, 'safety' | 'levels'>,
): Promise<DoctorFinding[]> => {
  const status = server?.safety ?? (await policy(config))
  return [
    ...(status ? [checkLevel(status, levels), checkBreaker(status)] : []),
    // During the set-up there is no cluster whose dependencies could be known.
    ...(server?.safety && config.mode !== 'setup' ? [checkProtection(server.safety)] : []),
    ...(config.mode === 'real' ? [checkOwnGuest(config, server?.safety)] : []),
  ]
}

const checkLevel = (
  { level, set }: SafetyStatus,
  levels: DoctorOptions['levels'],
): DoctorFinding => {
  const text = `Automation is at level ${level} (${levels[level]!.title})`
  return ok('level', level === set ? `${text}.` : `${text}; ${set} is set.`)
}

const checkBreaker = ({ breaker }: SafetyStatus): DoctorFinding =>
  breaker === null
    ? ok('breaker', 'Closed: automation may act.')
    : warn(
        'breaker',
        `Open: automation is read-only. Reason: ${breaker}.`,
        'In the browser: Settings, Automation, Reset',
      )

const checkProtection = ({ protectionKnown }: ServerSeen): DoctorFinding =>
  protectionKnown
    ? ok('protection', 'The dependencies between nodes, storages and guests are known.')
    : bad(
        'protection',
        'The dependencies between nodes, storages and guests are unknown, so every change needs your approval.',
        'The cluster must be reachable: see its findings.',
      )

const checkOwnGuest = (config: Config, safety: ServerSeen | undefined): DoctorFinding => {
  const configured = safety?.self.told ?? config.safety.runsIn
  const found = safety?.self.found
  if (configured && found && configured !== found)
    return warn(
      'self',
      `The configuration says that Jarvis runs in ${configured}, but it has found itself in ${found}. Both are protected.`,
      `Set JARVIS_RUNS_IN=${found}, or safety.runsIn: ${found}`,
    )
  if (found)
    return ok('self', `Jarvis runs in ${found}, found by its MAC address or its container.`)
  if (configured) return ok('self', `Jarvis runs in ${configured}, according to the configuration.`)
  if (config.safety.runsOutside)
    return ok('self', 'Jarvis runs outside of the cluster, according to the configuration.')
  return safety
    ? warn(
        'self',
        'Jarvis does not know which guest it runs in, so that guest is not protected.',
        'Set the variable JARVIS_RUNS_IN to its guest, such as guest/103, or to outside. In jarvis.yaml these are safety.runsIn and safety.runsOutside',
      )
    : ok('self', 'safety.runsIn is not set; the server finds its guest by itself.')
}
