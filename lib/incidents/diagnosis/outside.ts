/** What the result of a check and the node of its guest tell without a look inside. Pure. */
import { minutes, seconds } from '../../base/clock.ts'
import type { ResultCode } from '../../cluster/checks/types.ts'
import type { FoundCause, OutageEvidence } from './evidence/types.ts'

/** The service gave no answer, or one that a restart could change. */
const OUTAGES: readonly (ResultCode | undefined)[] = [
  'refused',
  'timeout',
  'unreachable',
  'broken',
  'server-error',
  'keyword',
]
const NO_NAME: readonly (ResultCode | undefined)[] = ['unknown-name', 'no-resolver']

export const isOutage = ({ state }: OutageEvidence): boolean => OUTAGES.includes(state.last?.code)

/** Proxmox leaves the page cache out of the memory of a container, so this share is really in use. */
const MEMORY_FULL = 0.98

/** The node sees the memory of a VM as full once the VM has touched it, so only containers are judged. */
export const isMemoryFull = ({ guest }: OutageEvidence): boolean =>
  guest?.kind === 'lxc' &&
  guest.memory !== undefined &&
  guest.memory.used >= guest.memory.total * MEMORY_FULL

/** A check fails within this time after the start of a VM that never comes up. */
const AFTER_START_MS = minutes(5)

const hasNotBooted = ({ guest, state, isGuestSilent, now }: OutageEvidence): boolean => {
  if (guest?.kind !== 'qemu' || guest.uptime === undefined || !isGuestSilent) return false
  const startedAt = now - seconds(guest.uptime)
  return (state.passedAt ?? 0) < startedAt && state.since < startedAt + AFTER_START_MS
}

/** Finds what the node can tell about a guest that Jarvis could not look into. */
export const diagnoseGuest = (evidence: OutageEvidence): FoundCause | undefined => {
  if (evidence.guest?.word === 'suspended') return { reason: 'asleep' }
  if (evidence.guest?.word === 'paused') return { reason: 'vm-paused' }
  if (evidence.isVmSilent) return { reason: 'vm-frozen' }
  if (hasNotBooted(evidence)) return { reason: 'not-booted' }
  // A container without memory is too slow for a look.
  if (isOutage(evidence) && isMemoryFull(evidence)) return { reason: 'memory-full' }
  return undefined
}

export const diagnoseFromOutside = ({ state, proxy }: OutageEvidence): FoundCause | undefined => {
  if (!state.hasPassed) return undefined
  if (NO_NAME.includes(state.last?.code)) return { reason: 'no-name' }
  return proxy?.isDead ? { reason: 'proxy-dead', detail: proxy.name } : undefined
}

export const diagnoseAddress = ({ move, rival }: OutageEvidence): FoundCause | undefined => {
  if (rival && !move) return { reason: 'address-taken', detail: rival }
  if (!move) return undefined
  const { from, to } = move
  return to
    ? { reason: 'address-changed', detail: `from ${from} to ${to}` }
    : { reason: 'no-address' }
}
