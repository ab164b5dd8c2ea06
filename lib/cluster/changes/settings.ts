/** Which keys of a guest's configuration are recorded, which with their values, and which may be reverted. */
import { createHash } from 'node:crypto'
import { withoutSecrets } from '../../base/mask/mask.ts'
import { isHarmlessSetting } from '../../safety/commands/allowed/guest-settings.ts'
import type { GuestConfig } from '../proxmox/guest-decode.ts'
import type { SettingChange } from './types.ts'

/** `null`: set, but it may hold a secret. */
export type FileSettings = Record<string, string | null>

/** `hashes` of the hidden values stay in memory: a stored one would let passwords be guessed. */
export type HashedSettings = { settings: FileSettings; hashes?: Record<string, string> | undefined }

/** Proxmox sets these by itself, for locks, snapshots and hibernation. */
const NOISE = /^(?:digest|lock|parent|snaptime|snapstate|vmstate|vmgenid|meta|running.*)$/
const MASKED = '***'
const LONGEST_VALUE = 500

/** Whatever Proxmox adds in the future is hidden until it is listed. */
const mayStore = (key: string, value: string): boolean =>
  (isHarmlessSetting(key) || isRevertible(key)) &&
  value.length <= LONGEST_VALUE &&
  withoutSecrets(value) === value

export const readingOf = ({
  all,
  rawHash,
  rawHashes = {},
}: Pick<GuestConfig, 'all' | 'rawHash' | 'rawHashes'>): HashedSettings => {
  const settings: FileSettings = {}
  const hashes: Record<string, string> = {}
  for (const [key, value] of Object.entries({ ...all, ...(rawHash && { lxc: rawHash }) })) {
    if (NOISE.test(key)) continue
    settings[key] = mayStore(key, value) ? value : null
    if (settings[key] === null) hashes[key] = createHash('sha256').update(value).digest('base64')
  }
  for (const [key, hash] of Object.entries(rawHashes)) {
    settings[key] = MASKED
    hashes[key] = hash
  }
  return { settings, hashes }
}

/** Without the earlier hashes, a hidden value counts as changed only if it was added or removed. */
export const changedSettings = (was: HashedSettings, is: HashedSettings): SettingChange[] =>
  Object.keys({ ...was.settings, ...is.settings })
    .sort()
    .flatMap((key): SettingChange[] => {
      const [before, after] = [was.settings[key], is.settings[key]]
      const hasOtherHash = was.hashes !== undefined && was.hashes[key] !== is.hashes?.[key]
      if (before === after && !hasOtherHash) return []
      return [
        before === null || after === null || before === after
          ? { key, isHidden: true }
          : { key, before, after },
      ]
    })

/**
 * No disks, devices or options that only root may set, and no names or tags, which decide about
 * protection (`check_ct_modify_config_perm` of pve-container, `$check_vm_modify_config_perm` of
 * qemu-server).
 */
const PRIVILEGES: [key: RegExp, privilege: string][] = [
  [/^(?:net\d+|ipconfig\d+|nameserver|searchdomain)$/, 'VM.Config.Network'],
  [/^(?:memory|swap|balloon)$/, 'VM.Config.Memory'],
  [/^(?:cores|sockets|vcpus|cpu|cpulimit|cpuunits|numa)$/, 'VM.Config.CPU'],
  [/^(?:onboot|agent|bios)$/, 'VM.Config.Options'],
  [/^(?:machine|scsihw|vga|tablet|hotplug)$/, 'VM.Config.HWType'],
  [/^boot$/, 'VM.Config.Disk'],
]

/** The privilege that changes a revertible key. */
export const privilegeFor = (key: string): string | undefined =>
  PRIVILEGES.find(([keys]) => keys.test(key))?.[1]

export const isRevertible = (key: string): boolean => privilegeFor(key) !== undefined

export const paramsOf = (settings: readonly SettingChange[]): Record<string, string> => {
  const gone = settings.filter(({ after }) => after === undefined).map(({ key }) => key)
  return Object.fromEntries([
    ...settings.flatMap(({ key, after }) => (after === undefined ? [] : [[key, after]])),
    ...(gone.length > 0 ? [['delete', gone.join(',')]] : []),
  ])
}

/** Proxmox sorts tags and the parts of a value such as `net0`, and may put tags in lower case. */
const partsOf = (value: string | undefined) => value?.toLowerCase().split(/[,;]/).sort().join(',')

/** The keys that do not have their new value. */
export const keysNotSet = (settings: readonly SettingChange[], { all }: GuestConfig): string[] =>
  settings.filter(({ key, after }) => partsOf(all[key]) !== partsOf(after)).map(({ key }) => key)
