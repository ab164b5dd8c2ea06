/** Runs the probes once. Jarvis finds no problem of a kind whose probe it cannot read. */

import type { Clock } from '../../../base/clock.ts'
import { type ClusterConfig, tokenFor } from '../../../base/config/cluster.ts'
import { toAppError } from '../../../base/errors.ts'
import { silentLog } from '../../../base/log.ts'
import { runProbe, type SshAccess } from '../../../cluster/probes/command.ts'
import { CONTAINER_PROBE, hostContainers } from '../../../cluster/probes/containers.ts'
import { sensorProbe } from '../../../cluster/probes/parse-sensors.ts'
import { sharedCommands } from '../../../cluster/probes/topics.ts'
import { createProxmox } from '../../../cluster/proxmox/client.ts'
import { ownProbes } from '../../../incidents/problems/registry.ts'
import { type DoctorFinding, ok, warn } from './finding.ts'

type Reads = [topic: string, read: () => Promise<unknown>][]

const LIMIT_MS = 60_000

/** `isNode`, `hasContainers`: what the host is configured as. */
export const checkCommandProbes = (
  ssh: SshAccess,
  host: string,
  { isNode, hasContainers }: { isNode: boolean; hasContainers: boolean },
): Promise<DoctorFinding[]> => {
  const probes = [
    ...(isNode ? [...sharedCommands, ...ownProbes] : []),
    ...(isNode ? [{ name: 'temperatures', ...sensorProbe({ drives: false }) }] : []),
    ...(hasContainers ? [{ name: CONTAINER_PROBE, ...hostContainers }] : []),
  ]
  return checkAll(
    `${host} probes`,
    'over SSH',
    probes.map(({ name, script, parse }) => [
      name,
      async () => parse(await runProbe(ssh, host, script, LIMIT_MS)),
    ]),
  )
}

/** `nodes`: those that answer. */
export const checkApiProbes = async (
  cluster: ClusterConfig,
  nodes: string[],
  clock: Clock,
): Promise<DoctorFinding[]> => {
  const { health, close } = createProxmox({
    nodes: cluster.nodes.filter(({ name }) => nodes.includes(name)),
    ca: cluster.ca,
    token: (role) => tokenFor(cluster, role),
    clock,
    log: silentLog,
    timeouts: { read: LIMIT_MS },
  })
  // On a suspended pool, each such call would take a worker of pvedaemon for good.
  const { zfsPools: _, ...harmlessReads } = health.node
  const ofNode = (node: string): Reads =>
    Object.entries(harmlessReads).map(([topic, read]) => [topic, () => read(node)])
  const all = await Promise.all([
    ...nodes.map((node) => checkAll(`${node} probes`, 'through the API', ofNode(node))),
    checkAll('cluster probes', 'through the API', Object.entries(health.cluster)),
  ])
  close()
  return all.flat()
}

/** One after the other, so that the node stays free for the running server. */
const checkAll = async (name: string, how: string, reads: Reads): Promise<DoctorFinding[]> => {
  const failed: DoctorFinding[] = []
  for (const [topic, read] of reads) {
    const error = await read().then(() => undefined, toAppError)
    if (!error) continue
    const what = topic.replace(/[A-Z]/g, ' $&').toLowerCase()
    // The check of the token names missing privileges.
    if (error.kind === 'forbidden') continue
    failed.push(warn(name, `Could not read "${what}" ${how}. ${error.message}`, error.next))
    if (error.kind === 'unreachable') break
  }
  if (failed.length > 0 || reads.length === 0) return failed
  return [ok(name, `No probe ${how} has failed.`)]
}
