/** What ZFS itself holds of a guest. Proxmox lists only the snapshots that it has taken. */
import { seconds } from '../../base/clock.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import { harmless } from '../../base/sanitize.ts'
import { guestScript, nodeMachine, runOn } from '../../cluster/machine.ts'
import { END } from '../../cluster/probes/command.ts'
import type { Proxmox } from '../../cluster/proxmox/client.ts'
import { disksIn } from '../../cluster/proxmox/guest-disks.ts'
import type { Ssh } from '../../cluster/ssh/ssh.ts'
import type { GuestSettings } from './settings.ts'

/** A snapshot, or a bookmark, which is what a replication keeps of one. */
export type ZfsSnapshot = {
  dataset: string
  name: string
  isBookmark: boolean
  /** Orders them, also within one second. */
  txg: number
  at: number
  isHeld: boolean
  isCloned: boolean
}

export type ZfsVolume = {
  dataset: string
  lacksKey: boolean
  snapshots: ZfsSnapshot[]
  /** The names of those that somebody else than Proxmox has set on it. */
  properties: string[]
}

/** Without volumes on ZFS, the list is empty and `whyUnseen` absent. That continues a sentence. */
export type Zfs = { volumes: ZfsVolume[]; whyUnseen?: string }

export type ZfsAccess = { proxmox: Pick<Proxmox, 'storages'>; ssh?: Pick<Ssh, 'exec'> | undefined }

const POOL_DOWN = 69

/**
 * On a suspended pool, `zfs` hangs and cannot be killed. The kernel tells that state without touching the
 * pool, and a call that hangs all the same keeps the lock, so that no second one joins it.
 */
export const ZFS_READ = guestScript(
  'zfs-read',
  `for dataset; do
  state=/proc/spl/kstat/zfs/\${dataset%%/*}/state
  grep -qsxE 'ONLINE|DEGRADED' "$state" || exit ${POOL_DOWN}
  exec 9<"$state"
  flock -w 15 9 || exit
  key=$(zfs get -H -o value keystatus "$dataset" 2>&1) || case $key in *'does not exist') continue ;; *) exit 1 ;; esac
  printf 'volume\\t%s\\t%s\\n' "$dataset" "$key"
  zfs list -Hp -d 1 -t snapshot,bookmark -o name,createtxg,creation,userrefs,clones "$dataset" || exit
  zfs get -H -s local,received -o property all "$dataset" || exit
done
echo '${END.trim()}'`,
)

/** A card must be ready within 30 s. */
const CARD_MS = seconds(22)
/** Enough for 100,000 snapshots. */
const MOST_BYTES = 16 * 2 ** 20
/** pve-storage, ZFSPoolPlugin.pm. */
const SET_BY_PROXMOX = /^(?:refquota|acltype|xattr|volsize|refreservation|pve-storage:.*)$/
/** The characters of names in ZFS. A comma or a percent sign would make a list or a range of a name. */
const SNAPSHOT = /^([\w .:/-]+)([@#])([\w .:-]+)\t(\d+)\t(\d+)\t(\d+|-)\t(.*)$/

/** Throws unless every line is known. */
export const parseZfs = (output: string): ZfsVolume[] => {
  if (!output.endsWith(END)) throw new Error('the answer of zfs is incomplete')
  const volumes: ZfsVolume[] = []
  for (const line of output.slice(0, -END.length).split('\n').filter(Boolean)) {
    const [word, name = '', key] = line.split('\t')
    const [, dataset, sign, snapshot, txg, at, holds, clones] = SNAPSHOT.exec(line) ?? []
    const volume = volumes.at(-1)
    if (word === 'volume')
      volumes.push({
        dataset: name,
        lacksKey: key === 'unavailable',
        snapshots: [],
        properties: [],
      })
    else if (volume && snapshot && dataset === volume.dataset)
      volume.snapshots.push({
        dataset,
        name: snapshot,
        isBookmark: sign === '#',
        txg: Number(txg),
        at: seconds(Number(at)),
        isHeld: Number(holds) > 0,
        isCloned: Boolean(clones) && clones !== '-',
      })
    else if (!volume || !/^[\w.:@$-]+$/.test(line)) throw new Error('the answer of zfs is unknown')
    else if (!SET_BY_PROXMOX.test(line)) volume.properties.push(line)
  }
  return volumes
}

/** The volume of a linked clone is named `base-100-disk-0/vm-101-disk-0`. */
const datasetsIn = async ({ proxmox }: ZfsAccess, settings: GuestSettings): Promise<string[]> => {
  const configs = await proxmox.storages()
  const unused = Object.entries(settings).filter(([key]) => /^unused\d+$/.test(key))
  const volids = [...disksIn(settings).map(({ volume }) => volume), ...unused.map(([, id]) => id)]
  return volids.flatMap((volid) => {
    const parent = configs.find(({ storage }) => volid.startsWith(`${storage}:`))?.dataset
    return parent ? `${parent}/${volid.replace(/^.*[:/]/, '')}` : []
  })
}

/** Throws `conflict` if a pool of the guest is suspended or missing. */
export const readZfs = async (
  access: ZfsAccess,
  node: string,
  settings: GuestSettings,
  timeoutMs = CARD_MS,
): Promise<Zfs> => {
  const datasets = await datasetsIn(access, settings)
  if (datasets.length === 0) return { volumes: [] }
  if (!access.ssh) return { volumes: [], whyUnseen: 'Jarvis has no SSH' }
  try {
    const call = { script: ZFS_READ, args: datasets, timeoutMs, maxBytes: MOST_BYTES }
    const ran = await runOn(access.ssh, nodeMachine(node), call)
    if (ran.timedOut) return { volumes: [], whyUnseen: 'zfs did not answer in time' }
    if (ran.code !== POOL_DOWN) return { volumes: parseZfs(ran.stdout) }
  } catch (error) {
    return { volumes: [], whyUnseen: harmless(messageOf(error), 200).replace(/\.$/, '') }
  }
  const pools = [...new Set(datasets.map((dataset) => dataset.split('/')[0]))]
  throw new AppError(
    'conflict',
    `The ZFS pool ${harmless(pools.join(' or '))} on ${node} is suspended or missing.`,
    { next: 'Bring it back first.' },
  )
}
