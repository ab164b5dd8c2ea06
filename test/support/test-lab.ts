/** Simulated clusters for tests. They all have the same node names and VMIDs. */
import { type Lab, type LabOptions, startLab } from '../../lab/lab.ts'
import { seeded } from '../../lab/world/random.ts'
import type { SiteConfig } from '../../lib/base/config/cluster.ts'
import { inMemory } from './memory-network.ts'
import { scenario } from './scenario.ts'

export type TestLabOptions = Omit<LabOptions, 'ssh'> & {
  /** The machines answer commands; with `real`, they do so through the SSH protocol. */
  ssh?: boolean | 'real' | undefined
}

/** In memory, with short tasks, and on the scenario clock unless it is given another. */
export const openLab = async ({ ssh, ...options }: TestLabOptions = {}): Promise<Lab> => {
  const leave = options.clock ? undefined : scenario.join()
  const lab = await startLab({
    clock: scenario.clock,
    network: inMemory(ssh === 'real' ? ssh : undefined),
    ssh: Boolean(ssh),
    pace: 0.05,
    keepsConnections: true,
    random: seeded(7),
    ...options,
  })
  return { ...lab, stop: () => lab.stop().finally(leave) }
}

export const namedSitesOf = (labs: Record<string, Lab> = {}): SiteConfig[] =>
  Object.entries(labs).map(([id, { nodes, ca, tokens }]) => ({
    id,
    nodes,
    ca,
    tokens: [
      { ...tokens.audit, roles: ['audit'] },
      { ...tokens.operate, roles: ['operate'] },
      { ...tokens.destroy, roles: ['destroy'] },
    ],
  }))

/** Nodes report every 10 s; a new start of pvestatd reports at once. */
export const reportNow = ({ world }: Lab) => {
  for (const node of world.nodes)
    for (const isOn of [false, true]) world.setService(node, 'pvestatd', isOn)
}
