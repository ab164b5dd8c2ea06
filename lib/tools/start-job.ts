/** The part of an action that starts a job of lib/upkeep/, and tells where to follow it. */
import { seconds, sleep } from '../base/clock.ts'
import { paths } from '../base/urls.ts'
import type { Outcome } from '../proxmox/types.ts'
import type { UpkeepSite } from '../upkeep/types.ts'
import type { InputOf, KindName, Upkeep } from '../upkeep/upkeep.ts'
import { type OnBehalfOf, type PreparedAction, refusal, type ToolContext } from './define-tool.ts'
import { jobRequester } from './environments/target.ts'

/** The jobs take minutes. Only a failure at once is worth waiting for. */
const WAIT_MS = seconds(1)

export const upkeepOf = ({ upkeep, site }: ToolContext): { upkeep: Upkeep; site: UpkeepSite } => {
  if (upkeep) return { upkeep, site: upkeep.siteOf(site) }
  throw refusal('state', 'conflict', 'This server runs no jobs.')
}

/** `whyNot` names a job that works on the same target. The result has `job` and `url`. */
export const startsJob = <Name extends KindName>(
  context: ToolContext,
  name: Name,
  given: Omit<InputOf<Name>, 'site'>,
  onBehalfOf: OnBehalfOf,
): Pick<PreparedAction, 'run' | 'resume' | 'readBack' | 'whyNot'> => {
  const { upkeep, site } = upkeepOf(context)
  const input = { ...given, site: site.id } as InputOf<Name>
  const target = upkeep.targetOf(name, input)
  const open = upkeep.jobs.openOn(target)
  return {
    whyNot: open && `${open.title} is still running. See ${paths.job(open.id)}.`,
    async run({ closing }) {
      const { id } = upkeep.start(name, input, jobRequester(onBehalfOf))
      const waited = sleep(context.clock, WAIT_MS, closing).catch(() => undefined)
      const outcome = Promise.race([upkeep.jobs.ended(id), waited]).then(
        (job): Outcome =>
          job?.state === 'failed' ? { result: 'failed', text: job.text ?? '' } : { result: 'ok' },
      )
      return { outcome }
    },
    resume: async () => ({ result: 'ok' }),
    async readBack(since) {
      const [job] = upkeep.jobs.list({ target, limit: 1 })
      if (!job || job.startedAt < since) return { asExpected: false, text: 'No job was started.' }
      const { id, title, state } = job
      return {
        asExpected: state === 'running' || state === 'done',
        goesOn: true,
        text: `${title} is ${state}. See ${paths.job(id)}.`,
        data: { job: id, state, url: paths.job(id) },
      }
    },
  }
}
