/** Closes the open ports of an environment, and applies nothing else of its file. */
import { randomUUID } from 'node:crypto'
import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import type { Requester } from '../../base/requester.ts'
import type { ClosingActions } from '../../workspaces/environments/services/closing.ts'
import { defineActionTool, type PreparedAction } from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import type { ToolExecutor, ToolRequest } from '../types.ts'
import { environmentStop } from './power.ts'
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

export const environmentClosePorts = defineActionTool({
  name: 'environment_close_ports',
  title: 'Close the ports of an environment',
  description:
    'Closes the ports at which the services of an environment can be reached around their login. Applies nothing else of its file.',
  topic: 'environments',
  // The server calls it by itself; people apply the file.
  hidden: true,
  proof: 'its job runs, and records the closed ports at its end',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'applying the file can open the ports again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    // A person has approved with the environment who may reach its services.
    exemptions: ['asking at level 3'],
  },
  words: {
    action: 'Close the ports of {label}',
    button: 'Close',
    event: 'closing of the ports of',
    noun: 'Closing of the ports',
    doing: 'having its ports closed',
    afterFailure: 'See its job.',
  },
  tasks: [],
  input: () => z.strictObject({ name: nameInput }),
  key: ({ name }) => keyOfEnvironment(name),
  async prepare(context, { name }, onBehalfOf): Promise<PreparedAction> {
    const environments = environmentsOf(context)
    const environment = environments.named(name)
    const label = labelOf(environment)
    const { settings, whyNot } = environments.planClosing(environment)
    const start = () => environments.closePorts(environment, settings, jobRequester(onBehalfOf))
    return {
      label,
      targets: targetsOf(environment),
      fingerprint: `${fingerprintOf(environments, environment)}|${JSON.stringify(settings.closed_ports)}`,
      plan: {
        before: `${label} can be reached around its login.`,
        calls: [
          "on its node: write the rules to its disk, with the node's nftables if it has none, and load them if it runs",
          'in the container, if that fails: install nftables if it is missing, and load the rules',
        ],
        expected: `The ports of ${label} let in only those whom its services allow.`,
        undo: 'set "expose: lan" or "expose: none" in its file, and apply it',
      },
      whyNot,
      ...followJob(context, name, start, seconds(2)),
    }
  },
})

/** It bounds its own tries. Counted as well, three containers without a network would trip the circuit breaker. */
const CLOSER: Requester = {
  kind: 'machine',
  name: 'closed ports',
  scope: 'operate',
  from: '',
  via: 'job',
  runbook: true,
  obeysLimits: false,
}

export const closingActions = (
  tools: Pick<ToolExecutor, 'call' | 'dryRun'>,
): Omit<ClosingActions, 'tell'> => {
  const requestFor = (name: string, tool: string = environmentClosePorts.name): ToolRequest => ({
    tool,
    args: { name },
    caller: CLOSER,
    // No call depends on the result of another, so the error of one must not taint the next. The taint of a session expires.
    context: `session/closing ${randomUUID()}`,
  })
  const mayRun = async (request: ToolRequest): Promise<boolean> =>
    (await tools.dryRun(request)).verdict.verdict === 'run'
  return {
    mayClose: (name) => mayRun(requestFor(name)),
    close: (name) => tools.call(requestFor(name)),
    async shutDown(name) {
      const request = requestFor(name, environmentStop.name)
      if (!(await mayRun(request))) return false
      const { state } = await tools.call(request)
      return state === 'done' || state === 'running'
    },
  }
}
