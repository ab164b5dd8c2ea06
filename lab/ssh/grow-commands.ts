/** The scripts of lib/jobs/space/grow/. A simulated VM has one partition with ext4 on its first disk. */
import { insideOf } from '../world/insides.ts'
import { type Answer, figuresOf, lines, type Place } from '../world/place.ts'
import { type Guest, MiB } from '../world/types.ts'
import type { World } from '../world/world.ts'

type Script = (args: string[], guest: Guest, place: Place, world: World) => Answer

const BLOCK = 4096
const SECTOR = 512

const layout: Script = ([mount], guest, place, world) => {
  if (mount !== '/') return lines('== end')
  const { used, total } = figuresOf(place, world).root
  const size = total - MiB
  const free = insideOf(guest).full.get('/') === 'bytes' ? 0 : Math.round((total - used) / BLOCK)
  return lines(
    'mounted ext4 rw,relatime',
    `use ${BLOCK} ${size / BLOCK} ${free} ${free}`,
    `blocks ${BLOCK} ${size / BLOCK}`,
    `layer part /dev/sda1 ${size}`,
    `layer disk /dev/sda ${guest.disk.size}`,
    `disk /dev/sda ${guest.disk.size} drive-scsi0`,
    `sector ${SECTOR}`,
    'table label: dos',
    `table /dev/sda1 : start= ${MiB / SECTOR}, size= ${size / SECTOR}, type=83, bootable`,
    '== end',
  )
}

const grow: Script = (_, guest) => {
  const inside = insideOf(guest)
  inside.unpartitioned = 0
  if (inside.full.get('/') === 'bytes') inside.full.delete('/')
  return { takes: 2000 }
}

export const growScripts: Record<string, Script> = { 'disk-layout': layout, 'disk-grow': grow }
