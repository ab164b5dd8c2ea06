/** What should run or be mounted in a guest, and is not. */
import type { GuestKind } from '../../proxmox/types.ts'
import type { GuestUnit, Inside } from './types.ts'

const STOPPED = { result: 'stopped', status: 0, isOneShot: false, isEnabled: true }

export const downUnitsOf = ({ units = [], stoppedUnits = [] }: Inside): GuestUnit[] => [
  ...units.filter(({ state, end }) => state === 'failed' || end),
  ...stoppedUnits.map((name): GuestUnit => ({ name, state: 'failed', end: STOPPED })),
]

/** They hold no data, and a container is not allowed to mount most of them. */
const OF_THE_SYSTEM = /^\/(?:sys|proc|dev|run(?!\/(?:media|mnt)\/))(?:\/|$)|\/rpc_pipefs$/

/** A container gets its disks from the node, and systemd ignores the devices in its fstab. */
export const missingMountsOf = ({ missingMounts = [] }: Inside, kind: GuestKind): string[] =>
  missingMounts
    .filter(({ path }) => !OF_THE_SYSTEM.test(path))
    .filter(({ path, isDevice }) => kind === 'qemu' || !(isDevice || path === '/tmp'))
    .map(({ path }) => path)
