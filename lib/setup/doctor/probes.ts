/** Runs every probe once. Jarvis notices no problem of a kind whose probe it cannot read. */
import type { Clock } from '../../base/clock.ts'
import { toAppError } from '../../base/errors.ts'
import { runOnNode, type SshAccess } from '../../cluster/probes/command.ts'
import { unhealthyContainers } from '../../cluster/probes/containers.ts'
import { sensorProbe } from '../../cluster/probes/parse-sensors.ts'
import { commandTopics } from '../../cluster/probes/topics.ts'
import { createHealth } from '../../proxmox/health.ts'
import type { Params, Session } from '../first-connection.ts'
import { type Finding, ok, warn } from './finding.ts'

type Reads = [topic: string, read: () => Promise<unknown>][]

const LIMIT_MS = 60_000

/** `isNode`, `hasContainers`: what the host is configured as. */
export const checkCommandProbes = (
  ssh: SshAccess,
  host: string,
  { isNode, hasContainers }: { isNode: boolean; hasContainers: boolean },
): Promise<Finding[]> => {
  const probes = {
    ...(isNode && { ...commandTopics, temperatures: { command: sensorProbe({ drives: false }) } }),
    ...(hasContainers && { unhealthyContainers: { command: unhealthyContainers } }),
  }
  return checkAll(
    `${host} probes`,
    'over SSH',
    Object.entries(probes).map(([topic, { command }]) => [
      topic,
      async () => command.parse(await runOnNode(ssh, host, command.script, LIMIT_MS)),
    ]),
  )
}

/** The probes of a node, or without one those of the cluster. */
export const checkApiProbes = (
  session: Session,
  clock: Clock,
  node?: string,
): Promise<Finding[]> => {
  const health = createHealth({
    read: (path, params) => session.call('GET', path, params as Params),
    clock,
  })
  // `updates` needs another token than this session has.
  const { updates: _, ...ofNode } = health.node
  const reads: Reads = node
    ? Object.entries(ofNode).map(([topic, read]) => [topic, () => read(node)])
    : Object.entries(health.cluster)
  return checkAll(`${node ?? 'cluster'} probes`, 'through the API', reads)
}

/** One after the other, so that the node stays free for the running server. */
const checkAll = async (name: string, how: string, reads: Reads): Promise<Finding[]> => {
  const failed: Finding[] = []
  for (const [topic, read] of reads) {
    const error = await read().then(() => undefined, toAppError)
    if (!error) continue
    const what = topic.replace(/[A-Z]/g, ' $&').toLowerCase()
    // The check of the token names missing privileges.
    if (error.kind === 'forbidden') return [warn(name, `Not all probes ${how} are permitted.`)]
    failed.push(warn(name, `Could not read "${what}" ${how}. ${error.message}`, error.next))
    if (error.kind === 'unreachable') break
  }
  if (failed.length > 0 || reads.length === 0) return failed
  return [ok(name, `Every probe ${how} can be read.`)]
}
