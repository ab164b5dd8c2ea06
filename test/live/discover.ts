/** Finds a template, a storage and free guest numbers on the node. Only reads. */
import { AppError } from '../../lib/base/errors.ts'
import { type CrashEvidence, crashEvidence } from '../../lib/cluster/probes/crash-evidence.ts'
import { quote } from '../../lib/cluster/ssh/command.ts'
import type { Target } from './target.ts'

export type Site = {
  version: string
  template: string
  storage: string
  canSnapshot: boolean
  isOnZfs?: boolean
  /** A container takes its snapshots along to another node. */
  migratesSnapshots?: boolean
  /** The storage is on ZFS, and the node has sanoid and syncoid. */
  hasSanoid?: boolean
  hasKvm: boolean
  evidence: CrashEvidence
  firstVmid: number
  /** Those that are online. */
  otherNodes: string[]
  /** HA resets a node that loses quorum. */
  isHaArmed: boolean
  canPowerOn: boolean
  /** False for a node that is a container, or that cannot tell. */
  hasOwnKernel: boolean
  /** `net0` of each guest with services. Without `--network` no guest has a card. */
  cards?: string[] | undefined
  /** The path on the node of a disk image of Debian with a guest agent. */
  vmImage?: string | undefined
}

export type Wanted = Pick<Site, 'cards' | 'canPowerOn' | 'vmImage'> & {
  template?: string | undefined
  storage?: string | undefined
}
type Storage = { storage: string; type: string; content: string; active?: number; avail?: number }

const WITH_SNAPSHOTS = new Set(['lvmthin', 'zfspool', 'rbd', 'btrfs'])
/** Three containers of 1 GiB, one of which a repair makes 2 GiB larger. */
const ROOM = 8 * 1024 ** 3
/** Far from the numbers that Proxmox suggests, so that the owner's next guest takes none of them. */
const FIRST_VMID = 990_000
const VMIDS = 100

export const readEvidence = async (target: Target): Promise<CrashEvidence> =>
  crashEvidence.parse(`${(await target.sh(`set +e\n${crashEvidence.script}`)).trimEnd()}\n`)

export const discover = async (target: Target, wanted: Wanted): Promise<Site> => {
  const { node } = target
  const { vmImage } = wanted
  if (vmImage !== undefined && !(await target.holds(`test -f ${quote(vmImage)}`)))
    throw new AppError('not-found', `${node} has no file ${vmImage}.`)
  const all = await target.get<Storage[]>(`/nodes/${node}/storage`)
  const taking = (content: string) => all.filter((s) => s.active && s.content.includes(content))
  const fitting = taking('rootdir').filter(({ storage, avail = 0 }) =>
    wanted.storage ? storage === wanted.storage : avail > ROOM,
  )
  const storage = fitting.find(({ type }) => WITH_SNAPSHOTS.has(type)) ?? fitting[0]
  if (!storage)
    throw new AppError('not-found', `${node} has no such storage for containers with 8 GiB free.`, {
      next: `Choose one with --storage: ${taking('rootdir')
        .map((s) => s.storage)
        .join(', ')}`,
    })

  const templates: string[] = []
  for (const { storage } of taking('vztmpl')) {
    const path = `/nodes/${node}/storage/${storage}/content`
    const found = await target.get<{ volid: string }[]>(path, { content: 'vztmpl' })
    templates.push(...found.map(({ volid }) => volid))
  }
  const template = templates
    .sort()
    .findLast((volid) =>
      wanted.template
        ? volid === wanted.template
        : /\/(?:debian|ubuntu)-[\d.]+-standard/.test(volid),
    )
  if (!template)
    throw new AppError('not-found', `${node} has no such container template.`, {
      next: `Download debian-13-standard with pveam, or choose one with --template: ${templates.join(', ')}`,
    })

  const guests = await target.get<{ vmid: number }[]>('/cluster/resources', { type: 'vm' })
  // The failed tasks of an earlier guest would count for a new one with its number.
  const tasks = await target.get<{ id?: string }[]>(`/nodes/${node}/tasks`, { limit: 500 })
  const used = [...guests.map(({ vmid }) => vmid), ...tasks.map(({ id }) => Number(id))]
  let firstVmid = FIRST_VMID
  while (used.some((vmid) => vmid >= firstVmid && vmid < firstVmid + VMIDS)) firstVmid += VMIDS
  const nodes = await target.get<{ node: string; status: string }[]>('/nodes')
  const ha = await target.get<{ status?: string }[]>('/cluster/ha/status/current')
  return {
    version: (await target.get<{ version: string }>('/version')).version,
    template,
    storage: storage.storage,
    canSnapshot: WITH_SNAPSHOTS.has(storage.type),
    isOnZfs: storage.type === 'zfspool',
    migratesSnapshots: storage.type === 'zfspool' || storage.type === 'btrfs',
    hasSanoid:
      storage.type === 'zfspool' && (await target.holds('command -v sanoid && command -v syncoid')),
    hasKvm: await target.holds('test -c /dev/kvm && grep -qwE "vmx|svm" /proc/cpuinfo'),
    evidence: await readEvidence(target),
    firstVmid,
    otherNodes: nodes.filter((n) => n.status === 'online' && n.node !== node).map((n) => n.node),
    isHaArmed: ha.some(({ status = '' }) => status.includes('(active')),
    canPowerOn: wanted.canPowerOn,
    hasOwnKernel: await target.holds('[ "$(systemd-detect-virt --container)" = none ]'),
    cards: wanted.cards,
    vmImage: wanted.vmImage,
  }
}
