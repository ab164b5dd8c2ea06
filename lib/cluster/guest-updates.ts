/** Lists the packages that apt could upgrade in each guest, from the guest's own lists, and tells which lists are stale. */
import { type Clock, days, hours, isWithin, seconds } from '../base/clock.ts'
import { errorText, toAppError } from '../base/errors.ts'
import type { Log } from '../base/log.ts'
import { guestScript, type Machine, nodeMachine, runOn } from './machine.ts'
import { runProbe, unreadable } from './probes/command.ts'
import { enterContainer } from './proxmox/enter-guest.ts'
import type { Vmid } from './proxmox/types.ts'
import type { Ssh } from './ssh/ssh.ts'
import type { ClusterSnapshot, GuestState } from './state/types.ts'

type Newer = { name: string; from: string | undefined; to: string; isSecurity?: true }

export type GuestUpdates = {
  /** Undefined = not known: a guest that cannot be entered or has no apt, no count of the last day, or none by stale lists. */
  of(vmid: Vmid): number | undefined
  packagesOf(vmid: Vmid): readonly Newer[] | undefined
  /** Takes a guest, or the name of a node. True if the last question found no list of the last week. */
  hasStaleLists(machine: Vmid | string): boolean
  /** Whether a count after `since` has found that package current. */
  isCurrent(vmid: Vmid, name: string, since: number): boolean
  /** Asks a few guests whose count is oldest, one at a time. Never rejects. */
  readDue(most?: number): Promise<void>
  forget(vmid: Vmid): void
}

type Options = {
  clock: Pick<Clock, 'now'>
  log: Pick<Log, 'debug'>
  ssh: Pick<Ssh, 'exec'>
  snapshot(): Pick<ClusterSnapshot, 'guests' | 'nodes'>
  /** Whether the last look into a VM could run commands. */
  canEnter(vmid: Vmid): boolean
  /** The packages of an OCI container come with its image, so they are not counted. */
  isOci?(vmid: Vmid): boolean
}

const REFRESH_MS = hours(1)
/** Each question leaves lines in the journal of a VM. */
const VM_REFRESH_MS = hours(12)
const PER_ROUND = 3
/** apt loads its package lists into memory, which must not push a service out of a small container. */
const LEAST_FREE_BYTES = 200 * 2 ** 20

/** The words in the brackets are in the language of the container. */
const LINE = /^([^\s/]{1,200})\/(\S+) (\S{1,200})(?: \S+ \[[^\d\n]*(\d[\w.+:~-]{0,199}))?/

/** The first line is a heading such as "Listing...". Throws rather than take an unknown list for an empty one. */
const parseList = (output: string): Newer[] => {
  const [heading = '', ...rows] = output.split('\n').filter((line) => /^(?![NW]: ).*\S/.test(line))
  if (!/\.\.\.|…/.test(heading)) throw unreadable('apt', heading)
  return rows.map((row): Newer => {
    const [, name, suites = '', to = '', from] = LINE.exec(row) ?? []
    if (!name) throw unreadable('apt', row)
    return /-security(?:,|$)/.test(suites)
      ? { name, from, to, isSecurity: true }
      : { name, from, to }
  })
}

const hasRoom = ({ memory }: GuestState): boolean =>
  !!memory && memory.total - memory.used >= LEAST_FREE_BYTES

const LIST = 'apt list --upgradable'
/**
 * apt gives each list the time at which its repository has published it, which a copy or a restore keeps.
 * Where there is a source of security updates, no other source may stand in for it.
 */
export const FIND_FRESH_LISTS = guestScript(
  'fresh-package-lists',
  `set -- /var/lib/apt/lists/*-security_*Release
[ -e "$1" ] || set -- /var/lib/apt/lists/*Release
find "$@" -mtime -7 | grep -q . && echo fresh`,
)
const LIMIT_MS = seconds(30)

export const createGuestUpdates = (options: Options): GuestUpdates => {
  const { clock, log, ssh, snapshot } = options
  const counts = new Map<Vmid, { at: number; waiting?: Newer[]; isStale?: boolean }>()
  const nodeLists = new Map<string, { at: number; isStale: boolean }>()
  let round: Promise<void> | undefined

  const askedAt = ({ vmid }: GuestState) => counts.get(vmid)?.at ?? 0
  const isDue = (guest: GuestState): boolean => {
    if (guest.condition !== 'running' || guest.lock || options.isOci?.(guest.vmid)) return false
    if (guest.kind === 'lxc')
      return hasRoom(guest) && !isWithin(askedAt(guest), REFRESH_MS, clock.now())
    return options.canEnter(guest.vmid) && !isWithin(askedAt(guest), VM_REFRESH_MS, clock.now())
  }
  const list = async (guest: GuestState): Promise<string> => {
    const { kind, node, vmid } = guest
    if (kind === 'lxc')
      return runProbe(ssh, node, `${enterContainer(vmid).join(' ')} ${LIST}`, LIMIT_MS)
    const { code, stdout } = await runOn(ssh, guest, { script: LIST, timeoutMs: LIMIT_MS })
    if (code !== 0) throw new Error('apt has not answered')
    return stdout
  }
  const areListsStale = async (machine: Machine): Promise<boolean> => {
    const { stdout } = await runOn(ssh, machine, { script: FIND_FRESH_LISTS, timeoutMs: LIMIT_MS })
    return !/^fresh$/m.test(stdout)
  }
  const askNode = async (name: string): Promise<void> => {
    const isStale = await areListsStale(nodeMachine(name)).catch(() => true)
    nodeLists.set(name, { at: clock.now(), isStale })
  }
  const ask = async (guest: GuestState) => {
    const { vmid } = guest
    const at = clock.now()
    try {
      const output = await list(guest)
      counts.set(vmid, { at, waiting: parseList(output), isStale: await areListsStale(guest) })
    } catch (error) {
      counts.set(vmid, { at })
      log.debug('updates: a guest did not answer', { vmid, reason: errorText(toAppError(error)) })
    }
  }
  const askDue = async (most: number) => {
    const { guests, nodes } = snapshot()
    const present = new Set(guests.map((g) => g.vmid))
    for (const vmid of counts.keys()) if (!present.has(vmid)) counts.delete(vmid)
    const due = guests.filter(isDue).sort((a, b) => askedAt(a) - askedAt(b))
    const dueNodes = nodes.filter(
      ({ name, reach }) =>
        reach === 'online' && !isWithin(nodeLists.get(name)?.at ?? 0, REFRESH_MS, clock.now()),
    )
    await Promise.all(dueNodes.map(({ name }) => askNode(name)))
    for (const guest of due.slice(0, most)) await ask(guest)
  }
  const packagesOf = (vmid: Vmid): Newer[] | undefined => {
    const known = options.isOci?.(vmid) ? undefined : counts.get(vmid)
    if (!known || !isWithin(known.at, days(1), clock.now())) return undefined
    return known.isStale && known.waiting?.length === 0 ? undefined : known.waiting
  }

  return {
    of: (vmid) => packagesOf(vmid)?.length,
    packagesOf,
    hasStaleLists: (machine) =>
      (typeof machine === 'string' ? nodeLists.get(machine) : counts.get(machine))?.isStale ===
      true,
    isCurrent(vmid, name, since) {
      const { at = 0, waiting } = counts.get(vmid) ?? {}
      // The list leaves out the architecture of `libc6:i386`.
      return at >= since && waiting?.some((one) => one.name === name.replace(/:.*/, '')) === false
    },
    forget: (vmid) => void counts.delete(vmid),
    readDue(most = PER_ROUND) {
      round ??= askDue(most).finally(() => {
        round = undefined
      })
      return round
    },
  }
}
