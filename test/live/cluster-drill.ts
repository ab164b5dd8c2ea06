/** What the drills on three nodes share. They may reboot or cut off each of them. */
import { container } from './guest-faults.ts'
import { addGuest, type Guest, type GuestSpec, removeGuests } from './pool.ts'
import type { LiveDrill, Trial } from './trial.ts'

export const ofCluster = (
  name: string,
  is: LiveDrill['is'],
  run: LiveDrill['run'],
  more: Partial<LiveDrill> = {},
): LiveDrill => ({
  name,
  is,
  guest: container(name),
  runs: 'alone',
  touchesNode: true,
  touchesCluster: true,
  run,
  ...more,
  whyNot: (site) =>
    site.otherNodes.length < 2 || !site.canSnapshot
      ? 'needs three nodes, and a storage with snapshots'
      : (more.whyNot?.(site) ?? false),
})

export const NEEDS_POWER: Partial<LiveDrill> = {
  whyNot: ({ canPowerOn }) => !canPowerOn && 'needs --reset-command, which switches the node on',
}

/** A condition for the node that it is on. */
export const runs = ({ vmid, type }: Guest): string =>
  type === 'lxc'
    ? `lxc-info -n ${vmid} -sH | grep -qx RUNNING`
    : `kill -0 $(cat /run/qemu-server/${vmid}.pid)`

/** Asks the other nodes, so the node of the drill may be off. */
export const runsElsewhere = async (t: Trial, guest: Guest): Promise<boolean> => {
  for (const node of t.site.otherNodes)
    if (await t.target.sh(`if ${runs(guest)}; then echo yes; fi`, { node })) return true
  return false
}

/** Adds a guest until the end of the drill, and starts it. */
export const addRunning = async (t: Trial, spec: GuestSpec): Promise<Guest> => {
  const guest = await addGuest(t.target, t.site, spec, t.takeVmid())
  t.undo.push(() => removeGuests(t.target, [guest.vmid]))
  await t.target.write('post', `${guest.path}/status/start`)
  return guest
}

type HaRow = { sid?: string; state?: string }

export const untilHaRuns = (t: Trial, { vmid }: Guest): Promise<boolean> =>
  t.until('HA runs the guest', async () => {
    const rows = await t.target.get<HaRow[]>('/cluster/ha/status/current')
    return rows.some(({ sid, state }) => sid === `ct:${vmid}` && state === 'started')
  })

export const handToHa = async (t: Trial, guest: Guest): Promise<void> => {
  t.undo.push(() => t.target.sh(`ha-manager remove ct:${guest.vmid}`))
  await t.sh(`ha-manager add ct:${guest.vmid} --state started`)
  await untilHaRuns(t, guest)
}
