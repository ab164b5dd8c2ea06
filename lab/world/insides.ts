/** What runs inside the simulated guests: services with their ports, and file systems. */
import type { Guest } from './types.ts'

/** The management VM. */
export const DOCKER_IN = 103

export type LabUnit = {
  name: string
  tcp: number[]
  udp: number[]
  state: 'active' | 'inactive' | 'failed'
  /** Counts its starts. */
  runs: number
  isMasked?: boolean
  isOneShot?: boolean
  /** It fails again when it is started. */
  isBroken?: boolean
  runsOldCode?: boolean
}

export type LabInside = {
  units: LabUnit[]
  /** Mount points without space, or without inodes. */
  full: Map<string, 'bytes' | 'inodes'>
  needsReboot: boolean
}

/** Its disk beside the root file system. */
export const DATA_MOUNT = '/srv/data'

const unit = (name: string, tcp: number[] = [], udp: number[] = []): LabUnit => ({
  ...{ name: `${name}.service`, tcp, udp },
  state: 'active',
  runs: 1,
})

/** The main service comes first. */
const servicesOf = ({ vmid, name }: Guest): LabUnit[] => {
  if (vmid === DOCKER_IN) return [unit('docker'), unit('containerd'), unit('qemu-guest-agent')]
  if (name === 'adguard') return [unit('AdGuardHome', [53, 80], [53])]
  if (name === 'homeassistant') return [unit('homeassistant', [8123]), unit('mosquitto', [1883])]
  if (name === 'twingate') return [unit('twingate-connector')]
  return name.startsWith('db') ? [unit('postgresql', [5432])] : [unit('nginx', [80])]
}

const known = new WeakMap<Guest, { since: number | undefined; inside: LabInside }>()

/** "Disconnect" in the options of its card takes the carrier away. */
export const hasLink = (guest: Guest): boolean => !/link_down=1/.test(String(guest.own?.net0 ?? ''))

/** A restart of the guest starts all its services again. */
export const insideOf = (guest: Guest): LabInside => {
  const since = guest.states.at(-1)?.since
  const last = known.get(guest)
  if (last && last.since === since) return last.inside
  const units = [...servicesOf(guest), unit('ssh', [22]), unit('cron'), unit('systemd-journald')]
  if (guest.data?.isServiceBroken) Object.assign(units[0]!, { state: 'failed', isBroken: true })
  const inside = { full: new Map(), ...last?.inside, units, needsReboot: false }
  known.set(guest, { since, inside })
  return inside
}
