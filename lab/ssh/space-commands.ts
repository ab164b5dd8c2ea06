/** The scripts of lib/jobs/space/: a full data disk holds Docker's leftovers, and a full root disk packages. */
import { hasAilment, marksOf, setAilment } from '../world/ailments.ts'
import { DATA_MOUNT, insideOf } from '../world/insides.ts'
import { type Answer, failure, figuresOf, lines, type Place } from '../world/place.ts'
import { GiB } from '../world/types.ts'
import type { World } from '../world/world.ts'
import { poolsOn } from '../world/zfs-pools.ts'

type Script = (args: string[], place: Place, world: World) => Answer

const END = '== end'
const ID = '7c1f'.repeat(16)
const LEFTOVERS = { logs: 26 * GiB, images: 9 * GiB, 'build-cache': 6 * GiB }
const PACKAGES = 14 * GiB

const leftAt = (
  { guest }: Place,
  mount: string | undefined,
  kind: keyof typeof LEFTOVERS,
): number => {
  const inside = guest && mount === DATA_MOUNT ? insideOf(guest) : undefined
  return inside?.full.has(DATA_MOUNT) && !inside.freed.has(kind) ? LEFTOVERS[kind] : 0
}

export const useOf = (
  mount: string,
  place: Place,
  world: World,
): { used: number; total: number } => {
  if (mount !== DATA_MOUNT) {
    const { used, total } = figuresOf(place, world).root
    const isFull = place.guest && insideOf(place.guest).full.get('/') === 'bytes'
    return { used: isFull ? total : used, total }
  }
  const left =
    leftAt(place, mount, 'logs') +
    leftAt(place, mount, 'images') +
    leftAt(place, mount, 'build-cache')
  return { used: 23 * GiB + left, total: 64 * GiB }
}

const packagesAt = ({ guest, node }: Place): number =>
  !guest && marksOf(node).has('package cache') ? PACKAGES : 0

const use: Script = ([mount = '/'], place, world) => {
  const { used, total } = useOf(mount, place, world)
  const free = Math.round((total - used) / 4096)
  return lines(`4096 ${Math.round(total / 4096)} ${free} ${free}`, END)
}

const parts: Script = ([mount = '/'], place, world) => {
  const { used } = useOf(mount, place, world)
  const row = (path: string, size: number, ageS: number): string =>
    `${Math.round(size / 1024)}\t${Math.floor(world.now() / 1000) - ageS}\t${path}`
  const inner =
    mount === DATA_MOUNT
      ? [
          row(`./docker/containers/${ID}/${ID}-json.log`, leftAt(place, mount, 'logs'), 7200),
          row(
            './docker/overlay2',
            4 * GiB + leftAt(place, mount, 'images') + leftAt(place, mount, 'build-cache'),
            172_800,
          ),
          row('./recordings', 18 * GiB, 600),
        ]
      : [
          row('./var/cache/apt/archives', packagesAt(place), 86_400),
          row('./var/lib', used * 0.55, 60),
          row('./usr', used * 0.2, 604_800),
        ]
  return lines(...inner, row('.', used, 4), END)
}

const offer: Script = ([mount], place) => {
  const image = (digit: number, Size: number, Containers: number) => ({
    Id: `sha256:${String(digit).repeat(64)}`,
    ParentId: '',
    Created: digit,
    RepoTags: Containers > 0 ? ['frigate:stable'] : null,
    RepoDigests: [`frigate@sha256:${ID}`],
    Size,
    SharedSize: 0,
    Containers,
  })
  const docker = {
    Images: [image(5, leftAt(place, mount, 'images'), 0), image(6, 4 * GiB, 1)],
    BuildCache: [{ Size: leftAt(place, mount, 'build-cache'), InUse: false, Shared: false }],
  }
  return lines(
    `packages ${packagesAt(place) / 512}`,
    `logs ${leftAt(place, mount, 'logs') / 512} ${ID} frigate`,
    'classic store',
    `docker ${JSON.stringify(docker)}`,
    END,
  )
}

const free: Script = ([, kind = ''], { guest, node }) => {
  if (guest) insideOf(guest).freed.add(kind)
  else if (kind === 'packages') marksOf(node).delete('package cache')
  return { ...lines(END), takes: 1000 }
}

const logs: Script = ([mount = '/'], { guest, node }) => {
  if (!guest && hasAilment(node, 'log-floods'))
    return lines(
      `${Math.round(node.root.total / 1024)} 75 smbd.service /proc/210/fd/3 /var/log/samba/log.smbd`,
      END,
    )
  const inside = guest && insideOf(guest)
  if (!inside?.hasFloodingLog || !inside.full.has(mount)) return lines(END)
  const unit = inside.units[0]?.name
  return lines(`${LEFTOVERS.logs / 512} 75 ${unit} /proc/210/fd/3 ${mount}/debug.log`, END)
}

const emptyLog: Script = ([mount = '/'], { guest, node }) => {
  if (guest) insideOf(guest).full.delete(mount)
  else setAilment(node, 'log-floods', false)
  return { ...lines(END), takes: 1000 }
}

const pool: Script = ([name, ...snapshots], { node }, world) => {
  const found = poolsOn(node, world).find((one) => one.name === name)
  if (!found) return failure('the pool is not online')
  if (snapshots.length > 0) return lines(END)
  const [used, avail] = [found.used, found.avail].map(Math.round)
  return lines([name, used, avail, used, 0, 0, 0].join('\t'), END)
}

export const spaceScripts: Record<string, Script> = {
  'space-use': use,
  'space-parts': parts,
  'space-offer': offer,
  'space-logs': logs,
  'space-empty-log': emptyLog,
  'space-files': () => lines('48211 ./sessions', END),
  'space-pins': () => lines(END),
  'space-free': free,
  'space-pool': pool,
}
