/** What a node must wait for before it is changed or rebooted. Each reason is a sentence. */
import { seconds, sleep } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { countVotes } from '../../cluster/state/votes.ts'
import type { JobSite, Step } from '../steps/types.ts'
import { whyCephObjects } from './node-ceph.ts'

const SERVICES = ['pve-cluster', 'pvedaemon', 'pveproxy', 'pvestatd']
const BUSY = /^(?:vzdump|(?:qm|vz)(?:restore|clone)|qmmove|move_volume|startall)$/
const MIGRATION = /^(?:q|vz)migrate$/

/** Asks until `whyNot` has no reason. A failed request is one. */
export const awaitNode = async (
  { clock }: JobSite,
  step: Step,
  limitMs: number,
  whyNot: () => Promise<string | undefined>,
): Promise<void> => {
  const end = clock.monotonic() + limitMs
  for (;;) {
    const reason = await whyNot().catch((thrown) => toAppError(thrown).message)
    if (!reason) return
    if (clock.monotonic() > end)
      throw new AppError('failed', reason, { next: 'Jarvis leaves the other nodes alone.' })
    step.report(`waits: ${reason}`)
    await sleep(clock, seconds(2), step.signal)
  }
}

export const whyUnwell = async (
  { proxmox }: JobSite,
  node: string,
): Promise<string | undefined> => {
  const { cluster, nodes } = await proxmox.cluster.status({ node })
  if (cluster && !(cluster.quorate && nodes.some(({ name, online }) => name === node && online)))
    return `${node} has no quorum.`
  // The list of all services starts a process for each, which took a slow node over 20 s (PVE 9.2.11).
  for (const name of SERVICES)
    if ((await proxmox.nodes.serviceState(node, name)).state !== 'running')
      return `${name} does not run on ${node}.`
  return undefined
}

/** A migration is a task of its source, and does not name its target. */
export const whyBusy = async ({ proxmox }: JobSite, node: string): Promise<string | undefined> => {
  const [own, all, { nodes }] = await Promise.all([
    proxmox.nodes.tasks(node, { source: 'active' }),
    proxmox.cluster.tasks(),
    proxmox.cluster.status(),
  ])
  const others = all.filter(
    (t) => t.node !== node && nodes.some((n) => n.name === t.node && n.online),
  )
  const busy = [...own, ...others].find(
    (t) =>
      t.endtime === undefined && (MIGRATION.test(t.type) || (t.node === node && BUSY.test(t.type))),
  )
  return busy && `The task ${busy.type} runs on ${busy.node}.`
}

/** Why the cluster cannot do without the node now. */
export const whyNeeded = async (site: JobSite, node: string): Promise<string | undefined> => {
  const { cluster } = site.proxmox
  const [status, votes, device] = await Promise.all([
    cluster.status(),
    cluster.votes().catch(() => undefined),
    cluster.quorumDevice().catch(() => undefined),
  ])
  const sum = countVotes(status, { votes, device })
  if (sum && sum.online - (votes?.get(node) ?? 1) < sum.needed)
    return `${node} is not rebooted: the cluster would lose quorum.`
  const why = status.nodes.length > 1 ? await whyCephObjects(site, node) : undefined
  return why && `${node} is not rebooted: ${why}.`
}
