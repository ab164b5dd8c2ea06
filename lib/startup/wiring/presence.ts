import type { OnStop } from '../../base/cleanup.ts'
import { seconds } from '../../base/clock.ts'
import { keyOf } from '../../base/keys.ts'
import { keyIn, splitKey } from '../../base/sites.ts'
import { ACTIVITY, type GuestActivity, parseActivity } from '../../cluster/inside/activity.ts'
import { machineKey, runOn } from '../../cluster/machine.ts'
import { sshOfSite } from '../../cluster/sites/site-ssh.ts'
import { findMachine } from '../../cluster/state/machines.ts'
import { createAnnouncements } from '../../incidents/diagnosis/presence/announcements.ts'
import { createPresence, type Presence } from '../../incidents/diagnosis/presence/presence.ts'
import type { Needs } from './services.ts'

const TIME_LIMIT_MS = seconds(15)
const MOST_BYTES = 20_000

export const openPresence = (
  { db, clock, bus, ssh, sites }: Needs<'db' | 'clock' | 'bus' | 'ssh' | 'sites'>,
  onStop: OnStop,
): Presence => {
  const announcements = createAnnouncements(db, clock)
  onStop(
    bus.on('guest.vanished', ({ site, vmid }) =>
      announcements.end(keyIn(site, keyOf('guest', vmid))),
    ),
  )
  const closing = new AbortController()
  onStop(() => closing.abort())

  const findRunning = (object: string) => {
    const { site: id, key } = splitKey(object)
    const site = sites.find(id)
    const guest = site && findMachine(site.cluster.snapshot(), key)
    return guest?.condition === 'running' ? { id, guest, insides: site?.insides } : undefined
  }

  const readActivity = async (object: string): Promise<GuestActivity | undefined> => {
    const { id, guest, insides } = findRunning(object) ?? {}
    if (!guest || !insides) return undefined
    const obstacle = insides.obstacleOf(machineKey(guest))
    if (obstacle && obstacle !== 'no-answer') return undefined
    const result = await runOn(sshOfSite(ssh, id), guest, {
      script: ACTIVITY,
      args: [],
      timeoutMs: TIME_LIMIT_MS,
      maxBytes: MOST_BYTES,
      signal: closing.signal,
    }).catch(() => undefined)
    if (result?.code === 0) return parseActivity(result.stdout, clock.now())
    // An upgrade can make a guest too slow to answer.
    const look = insides.of(machineKey(guest))
    return look?.examined?.isInstalling ? { installingSince: look.at, terminals: [] } : undefined
  }

  const isRunning = (object: string): boolean => findRunning(object) !== undefined
  return createPresence({ clock, announcements, isRunning, readActivity })
}
