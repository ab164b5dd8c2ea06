/** Projects as a scan would have found them. */
import type { FoundProject, HostScan } from '../../lib/workspaces/projects/types.ts'

export const scanOf = (node: string): HostScan => ({
  host: { id: `node/${node}`, kind: 'node', name: node, node },
  at: 0,
  outcome: 'complete',
  files: 0,
  tookMs: 0,
})

export const foundProject = (name: string, more: Partial<FoundProject> = {}): FoundProject => ({
  identity: name,
  host: scanOf('pve').host,
  name,
  path: `/opt/${name}`,
  markers: ['pyproject.toml'],
  languages: ['Python'],
  description: '',
  readme: '',
  bytes: 2048,
  files: 2,
  modifiedAt: Date.UTC(2026, 2, 1),
  backup: 'yes',
  ...more,
})
