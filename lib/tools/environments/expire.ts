import * as z from 'zod'
import { defineActionTool, type PreparedAction } from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import {
  environmentsOf,
  fingerprintOf,
  followJob,
  jobRequester,
  keyOfEnvironment,
  labelOf,
  nameInput,
  targetsOf,
} from './target.ts'

export const environmentExpire = defineActionTool({
  name: 'environment_expire',
  title: 'End a lease',
  description:
    'Stops an environment that is idle or whose lease has expired. Deletes it if the approval of its creation said so.',
  topic: 'environments',
  // The server calls it by the clock; for anybody else it does no more than that.
  hidden: true,
  proof: 'its container is stopped, or the cluster lists neither it nor its disks',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'a person approved the end of this lease with its creation',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    // A lease counts as a runbook, because a person has approved it with its environment.
    exemptions: ['asking at level 3'],
  },
  words: {
    action: 'End the lease of {label}',
    button: 'End',
    event: 'end of the lease of',
    noun: 'End of the lease',
    doing: 'at the end of its lease',
  },
  tasks: [],
  input: () => z.strictObject({ name: nameInput }),
  key: ({ name }) => keyOfEnvironment(name),
  async prepare(context, { name }, onBehalfOf): Promise<PreparedAction> {
    const environments = environmentsOf(context)
    const environment = environments.named(name)
    const label = labelOf(environment)
    const { endsAt, deletesAtEnd, vmid } = environment
    const { ref } = await environments.find(environment)
    const isOver = endsAt !== undefined && endsAt <= context.clock.now()
    const isDeleted = isOver && deletesAtEnd
    const at = `/nodes/${ref.node}/lxc/${vmid}`
    const by = jobRequester(onBehalfOf)
    const follow = followJob(context, name, () =>
      isDeleted ? environments.destroy(environment, by) : environments.stop(environment, by),
    )
    return {
      label,
      targets: targetsOf(environment),
      fingerprint: `${fingerprintOf(environments, environment)}|${isDeleted}`,
      plan: {
        before: `${label} runs.`,
        calls: [isDeleted ? `DELETE ${at} purge=1 force=1` : `POST ${at}/status/shutdown`],
        expected: `${label} is ${isDeleted ? 'deleted' : 'stopped'}.`,
        goes: isDeleted ? 'It loses its disk for good' : 'Its running processes and terminals end',
        undo: isDeleted ? 'none' : 'environment_start',
      },
      whyNot: await environments.leases.whyNotEnded(environment),
      ...follow,
    }
  },
})
