import { join } from 'node:path'
import type { Connected } from '../../jarvis.ts'
import type { OnStop } from '../base/cleanup.ts'
import type { Jobs } from '../jobs/jobs.ts'
import type { Llm } from '../llm/llm.ts'
import { addCrashEvidence } from '../runbooks/books/evidence.ts'
import { createInvestigations } from '../runbooks/investigations/investigations.ts'
import { switchedOff } from '../runbooks/names.ts'
import { createOwnRunbooks } from '../runbooks/own-runbooks.ts'
import { createRunbooks } from '../runbooks/runbooks.ts'
import type { KillSwitch } from '../safety/kill-switch.ts'
import type { Safety } from '../safety/safety.ts'
import type { createToolExecutor } from '../tools/execute.ts'
import { warnOfNames } from './names.ts'

type ForRunbooks = Connected & {
  jobs: Jobs
  llm: Llm
  safety: Safety
  stop: KillSwitch
  tools: ReturnType<typeof createToolExecutor>
}

/** Runbooks, built in and from the data folder, and investigations; bound by level and STOP. */
export const openRepairs = (services: ForRunbooks, onStop: OnStop) => {
  const { config, cluster, safety, stop } = services
  const { off, investigationsPerDay } = config.repairs
  const bound = { ...services, level: safety.level, isStopped: () => stop.state().pressed }
  const runbooks = createRunbooks({
    ...bound,
    approvals: safety.approvals,
    snapshot: () => cluster.snapshot(),
    refresh: () => cluster.refresh(),
    canOperate: () => services.proxmox.tokenId('operate') !== undefined,
    macOf: (node) => services.macs.of(node)?.mac,
    // Nothing is installed on a node without the consent of its owner.
    off: config.repairs.crashEvidence ? off : [...off, addCrashEvidence.name],
    own: createOwnRunbooks(join(config.data, 'runbooks')),
  })
  onStop(() => runbooks.close())
  warnOfNames(services, runbooks.own, onStop)
  const perDay = switchedOff(off, runbooks.own()).includes('all') ? 0 : investigationsPerDay
  const investigations = createInvestigations({ ...bound, runbooks, perDay })
  onStop(() => investigations.close())
  return { runbooks, investigations }
}
