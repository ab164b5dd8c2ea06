/** Further sites for a test. Simulated clusters all have the same node names and VMIDs. */
import { type Lab, type LabOptions, startLab } from '../../lab/lab.ts'
import type { SiteConfig } from '../../lib/config/cluster.ts'

export const startSite = (options: LabOptions = {}) =>
  startLab({ pace: 0.05, keepsConnections: true, ...options })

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
