/** `/cluster/ha`, and the tasks with which HA fulfils requests. */
import { haSettingsOf, isHaManaged, isMovedByHa } from '../../world/ha.ts'
import { type Guest, isRunning } from '../../world/types.ts'
import { type Call, type Kit, type Route, route } from '../routing.ts'
import type { ToolRequest } from '../tasks.ts'

const audit = ['/', ['Sys.Audit']] as const

/** From the end of a request to the task of HA: 9 and 13 s on PVE 9.2.11. */
const ROUND_MS = 12_000

export const haStateOf = (guest: Guest): string => (isRunning(guest) ? 'started' : 'stopped')

export type HaStep = Pick<ToolRequest, 'type' | 'run'>

/** Starts the task of a request. It ends at once; each step follows later, as a task of root@pam. */
export const requestOfHa = (
  { tasks }: Kit,
  { node, caller }: Call,
  guest: Guest,
  type: 'hastart' | 'hastop' | 'hamigrate',
  steps: HaStep[],
): string => {
  const id = String(guest.vmid)
  const next = ([step, ...rest]: HaStep[]) =>
    step &&
    tasks.later(ROUND_MS, () => ({
      node: guest.node,
      type: step.type,
      id,
      authid: 'root@pam',
      async run(work) {
        await step.run(work)
        next(rest)
      },
    }))
  const run = async () => next(steps)
  return tasks.start({ node: node.name, type, id, authid: caller.authid, run })
}

export const haRoutes = ({ world }: Kit): Route[] => {
  const fencing = () => {
    const mode = haSettingsOf(world).disarmed
    if (!mode) return { 'armed-state': 'standby', status: 'standby (CRM watchdog standby)' }
    const status = `disarmed, resource mode: ${mode} (CRM watchdog released)`
    return { 'armed-state': 'disarmed', resource_mode: mode, status }
  }
  const haStatus = ({ entry }: Call) => [
    {
      id: 'quorum',
      type: 'quorum',
      node: entry.name,
      quorate: world.isQuorate() ? 1 : 0,
      status: world.isQuorate() ? 'OK' : 'No quorum on node!',
    },
    {
      id: 'fencing',
      type: 'fencing',
      node: entry.name,
      ...fencing(),
    },
    ...world.nodes
      .filter(({ isInMaintenance }) => isInMaintenance)
      .map(({ name }) => ({
        id: `lrm:${name}`,
        type: 'lrm',
        node: name,
        status: `${name} (maintenance mode, watchdog standby, ${new Date(world.now()).toUTCString()})`,
      })),
    ...world.guests.filter(isHaManaged).map((guest) => {
      const sid = `${guest.kind === 'lxc' ? 'ct' : 'vm'}:${guest.vmid}`
      const state =
        haSettingsOf(world).disarmed ?? (isMovedByHa(guest) ? 'relocate' : haStateOf(guest))
      const status = `${sid} (${guest.node}, ${state})`
      return { id: `service:${sid}`, type: 'service', sid, node: guest.node, state, status }
    }),
  ]

  return [
    route('GET', '/cluster/ha/status/current', audit, haStatus),
    route('GET', '/cluster/ha/status/manager_status', audit, ({ entry }) => ({
      manager_status: { node_status: {} },
      // A string on PVE 9.2.2.
      quorum: { quorate: world.isQuorate() ? '1' : '0', node: entry.name },
    })),
    route('GET', '/cluster/ha/resources', audit, () =>
      world.guests.filter(isHaManaged).map((guest) => {
        const type = guest.kind === 'lxc' ? 'ct' : 'vm'
        return { sid: `${type}:${guest.vmid}`, type, state: haStateOf(guest) }
      }),
    ),
    route('GET', '/cluster/ha/rules', audit, () => []),
  ]
}
