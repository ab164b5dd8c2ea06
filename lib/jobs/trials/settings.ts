/** The kind for the settings that a guest has in Proxmox. */
import { AppError } from '../../base/errors.ts'
import { keysNotSet, paramsOf } from '../../cluster/changes/settings.ts'
import type { SettingChange } from '../../cluster/changes/types.ts'
import { requireSuccess } from '../../cluster/proxmox/tasks/own-tasks.ts'
import { rebootGuest } from '../steps/destroy.ts'
import { eventsSince, seeGuest } from '../steps/guest-mark.ts'
import { isRunning, startGuest } from '../steps/power.ts'
import { pathOf } from '../steps/settings.ts'
import { once } from '../steps/step.ts'
import { writerOf } from '../steps/writer.ts'
import { refuse, requireGuest } from './run.ts'
import { CANNOT_UNDO, type TrialKind, type TrialRun } from './types.ts'

/** The guest gets the `after` of each setting. `asRoot`: no token may write them, so SSH does. */
export type TrialSettings = {
  settings: SettingChange[]
  asRoot: boolean
  power: 'start' | 'reboot' | 'reboot-if-pending' | undefined
}

export const invert = (settings: readonly SettingChange[]): SettingChange[] =>
  settings.map(({ key, before, after }) => ({ key, before: after, after: before }))

const write = async (run: TrialRun, { settings, asRoot }: TrialSettings): Promise<void> => {
  const { site } = run
  const guest = requireGuest(run)
  const config = await site.proxmox.guests.config(guest.ref)
  const due = settings.filter((one) => keysNotSet([one], config).length > 0)
  const changed = keysNotSet(invert(due), config)
  if (changed.length > 0)
    throw refuse('changed', `Somebody has changed ${changed.join(', ')} in the meantime.`)
  if (due.length === 0) return
  const put = writerOf(site, { node: guest.ref.node, asRoot }, 'manage')
  const params = { ...paramsOf(due), digest: config.digest }
  requireSuccess(await (await put('PUT', `${pathOf(guest.ref)}/config`, params)).outcome)
  const missing = keysNotSet(due, await site.proxmox.guests.config(guest.ref))
  if (missing.length > 0) throw new AppError('failed', `Proxmox has not set ${missing.join(', ')}.`)
}

const listPending = async (
  { site, guest }: TrialRun,
  { settings }: TrialSettings,
): Promise<string[]> =>
  (await site.proxmox.guests.pending(requireGuest({ guest }).ref)).filter((key) =>
    settings.some((one) => one.key === key),
  )

const reboot = async (run: TrialRun, part: TrialSettings): Promise<void> => {
  const { site, step } = run
  const guest = requireGuest(run)
  const isDue = await once(
    step,
    'needs a reboot',
    async () => part.power === 'reboot' || (await listPending(run, part)).length > 0,
  )
  if (!isDue) return
  // The approved mark still has the settings that this job has replaced.
  const { mark } = await seeGuest(site, guest.ref)
  const notSince = { mark: guest.mark, events: ['stopped'] } as const
  await rebootGuest(site, step, {
    guest: { ...guest, mark },
    notSince,
    wayBack: { backups: [] },
    room: [],
  })
}

export const settingsKind: TrialKind<TrialSettings> = {
  async change(run, part) {
    const { site, step } = run
    const guest = requireGuest(run)
    await write(run, part)
    if (part.power === 'start') await startGuest(site, step, guest.ref)
    else if (part.power) await reboot(run, part)
    const pending = await listPending(run, part)
    if (pending.length > 0) step.log(`Pending until its next restart: ${pending.join(', ')}.`)
  },
  // The undo would keep the guest from starting again, and a second bad setting could never be reverted with the first.
  whyStays: (_, { power }) => (power === 'start' ? CANNOT_UNDO : undefined),
  async undo(run, part) {
    await write(run, { ...part, settings: invert(part.settings) })
    return undefined
  },
  async startAgain(run, part) {
    const { site, step } = run
    const guest = requireGuest(run)
    if (!part.power) return
    if (await once(step, 'runs', () => isRunning(site, guest.ref))) return reboot(run, part)
    // A reboot that fails leaves the guest off, and so does an owner who shuts it down.
    const { tasks } = await seeGuest(site, guest.ref)
    if (!eventsSince(guest.mark, tasks).includes('stopped')) await startGuest(site, step, guest.ref)
  },
  finish: async ({ guest }) => `${guest.label} has its former settings.`,
}
