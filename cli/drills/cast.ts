/** The cluster of a drill: that of demo mode, with more guests. Their names, nodes and noise are drawn. */
import { type Cast, createCast } from '../../lab/world/default-cluster.ts'
import type { Random } from '../../lab/world/random.ts'

/** Guests from this VMID on are drawn. Jarvis depends on none of them. */
export const FIRST_DRAWN = 1000

const NAMES = ['photos', 'wiki', 'music', 'books', 'forge', 'recipes', 'notes', 'games']
const NOISE = [
  'pam_unix(cron:session): session opened for user root',
  'error: kex_exchange_identification: Connection closed by remote host',
  'status update time (5.112 seconds)',
  'worker exit',
]

export const pick = <T>(random: Random, all: readonly T[]): T =>
  all[Math.floor(random() * all.length)] as T

export const drawCast = (random: Random, now: number): Cast => {
  const below = (limit: number) => Math.floor(random() * limit)
  const cast = createCast({ nodes: 4, guests: 11, now, seed: below(2 ** 32) })
  for (const guest of cast.guests.filter((g) => g.vmid >= FIRST_DRAWN)) {
    guest.name = `${pick(random, NAMES)}-${below(100)}`
    guest.node = pick(random, cast.nodes).name
    guest.onboot = true
    guest.states.at(-1)!.status = 'running'
    // Nothing but the fault of the drill is wrong with it.
    guest.disk.used = guest.disk.size * random() * 0.5
    guest.load.mem = 0.2 + random() * 0.3
  }
  // In demo mode one node is so warm that it passes its limit at some times of the day.
  for (const { load } of cast.nodes) load.celsius = Math.min(load.celsius, 60)
  for (let lines = below(40); lines > 0; lines--)
    pick(random, cast.nodes).syslog.push({
      at: now - lines * 1000,
      tag: 'daemon',
      text: pick(random, NOISE),
    })
  return cast
}
