import type { Environment } from '../../lib/workspaces/environments/build/store.ts'
import type { EnvironmentRow } from '../../views/environments/state.ts'
import { NOON } from './clock.ts'

/** A running environment as views get it. `text` stands wherever the cluster or a person can write. */
export const environmentRowOf = (text: string, n = 0): EnvironmentRow => ({
  environment: {
    id: String(n),
    name: text,
    settings: { description: text },
    vmid: 400 + n,
    node: text,
    createdAt: NOON,
    createdBy: text,
  } as Environment,
  file: 'dev-web',
  state: 'running',
  attention: undefined,
  uptime: 3600,
  lease: 'is stopped in 3 h',
  usd: 1.14,
  job: undefined,
})
