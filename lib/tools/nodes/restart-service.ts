/**
 * Restarts a service of a node through the Proxmox API. If that service is the API itself, the
 * connection may break before the response; then this looks for the task instead of sending the
 * request again.
 */

import * as z from 'zod'
import { seconds, sleep } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import { findOwnTask } from '../../cluster/proxmox/tasks/own-tasks.ts'
import type { NodeService, Upid, Write } from '../../cluster/proxmox/types.ts'
import { isClusterStack, unitName } from '../../safety/tiers.ts'
import {
  defineActionTool,
  type PreparedAction,
  refusal,
  type Signals,
  type ToolContext,
} from '../define-tool.ts'
import { findOnlineNode, joinNames, nodeInput, unknownName } from '../find-target.ts'
import { requireOperateRole } from '../guests/target.ts'
import { guestUnitRestart } from '../inside/unit-restart.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'

/** The API proxy of a node needs some seconds until it answers again. */
const READ_BACK_MS = seconds(15)
const TASKS = ['srvrestart', 'srvreload']
const FIND_TRIES = 8
const FIND_INTERVAL_MS = seconds(1)

export const serviceRestart = defineActionTool({
  name: 'service_restart',
  title: 'Restart a service of a node',
  description:
    'Restarts a service of a node, such as pveproxy or cron, but never corosync or pve-cluster.',
  topic: 'nodes',
  proof: 'the service is running',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'BLACK',
      when: 'for the cluster stack; RED if the service is not stateless',
      by: 'service',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3'],
  },
  words: {
    action: 'Restart {label}',
    button: 'Restart',
    event: 'restart of',
    noun: 'Restart',
    doing: 'being restarted',
  },
  tasks: TASKS,
  input: () =>
    z.strictObject({
      node: nodeInput,
      service: z
        .string()
        .regex(/^[a-zA-Z][\w@.-]{0,60}$/, 'expected the name of a service')
        .meta({ description: 'Name of the service, such as pveproxy.' }),
    }),
  key: ({ node, service }) => keyOf('service', node, unitName(service)),
  async prepare(context, { node: wanted, service: given }, onBehalfOf): Promise<PreparedAction> {
    requireOperateRole(context)
    const { proxmox, snapshot, clock } = context
    const node = findOnlineNode(snapshot(), wanted, clock.now()).name
    const unit = unitName(given)
    const service = await findService(context, node, unit).catch(toAppError)
    if (service instanceof AppError) {
      if (service.kind !== 'not-found') throw service
      // Proxmox lists only its own services, so this one may be an application.
      const prepared = await guestUnitRestart
        .prepare(context, { node, unit: given }, onBehalfOf)
        .catch(() => undefined)
      if (!prepared || prepared.whyNot) throw service
      return { ...prepared, label: `${unit} on ${node}` }
    }
    const label = `${clean(service.service)} on ${node}`
    return {
      label,
      targets: [{ kind: 'service', id: service.service, node }],
      fingerprint: `${node}|${service.state}`,
      plan: {
        before: `${label} is ${clean(service.state)}.`,
        calls: [`POST /nodes/${node}/services/${service.service}/restart`],
        expected: `${label} is running.`,
        undo: 'none; it runs as before',
        goes: `Brief downtime of ${clean(service.service)}`,
        stays: 'All guests and other services',
      },
      whyNot: undefined,
      run: (signals) => restart(context, node, service.service, signals),
      readBack: (_since, retry) =>
        readUntilExpected({ clock, label, retry, timeoutMs: READ_BACK_MS }, async () => {
          const now = await proxmox.nodes.serviceState(node, service.service)
          return {
            asExpected: now.state === 'running',
            text: `${label} is ${clean(now.state)}.`,
            data: { node, service: service.service, state: clean(now.state) },
          }
        }),
    }
  },
})

/**
 * The state of one service. Proxmox starts a process for each service of the list, which takes seconds on a
 * slow node, so the list is read only for an unknown name. Cluster services are refused by the policy, so
 * they need no lookup.
 */
const findService = async (
  { proxmox }: ToolContext,
  node: string,
  unit: string,
): Promise<NodeService> => {
  if (isClusterStack(unit)) return { service: unit, name: unit, state: 'untouched', desc: '' }
  const found = await proxmox.nodes.serviceState(node, unit).catch(async (thrown) => {
    if (!/^(invalid|not-found)$/.test(toAppError(thrown).kind)) throw thrown
    const all = await proxmox.nodes.services(node)
    const names = all.map((s) => s.service)
    const alias = all.find((s) => s.service === unit || s.name === unit)
    return (
      alias ??
      Promise.reject(unknownName('service', unit, names, `On ${node}: ${joinNames(names)}.`))
    )
  })
  if (!isClusterStack(found.service) && !isClusterStack(found.name)) return found
  throw refusal('black', 'forbidden', `${unit} is another name of a cluster service.`)
}

const restart = async (
  context: ToolContext,
  node: string,
  service: string,
  { closing }: Signals,
): Promise<Write> => {
  const { proxmox, clock } = context
  const since = clock.now()
  try {
    return await proxmox.nodes.service(node, service, 'restart', { signal: closing })
  } catch (thrown) {
    if (toAppError(thrown).details?.sent !== 'yes') throw thrown
    const upid = await findRestartTask(context, { node, service, since }, closing)
    if (!upid) throw thrown
    return { upid, outcome: proxmox.tasks.follow(upid, { role: 'operate', signal: closing }) }
  }
}

type RestartRequest = { node: string; service: string; since: number }

/** After a lost response: finds our own task, which shows that the restart has begun. */
const findRestartTask = async (
  { proxmox, clock, ownToken }: ToolContext,
  { node, service, since }: RestartRequest,
  closing: AbortSignal,
): Promise<Upid | undefined> => {
  for (let n = 0; n < FIND_TRIES && !closing.aborted; n++) {
    const rows = await proxmox.nodes
      .tasks(node, { source: 'all', limit: 50 }, { role: 'operate' })
      .catch(() => [])
    const own = findOwnTask(
      // An earlier restart of this minute is not the one.
      rows.filter(({ starttime }) => starttime >= since / 1000 - 5),
      { types: TASKS, id: service, starters: [ownToken()], after: since },
    )
    if (own) return own
    await sleep(clock, FIND_INTERVAL_MS, closing).catch(() => undefined)
  }
  return undefined
}
