/** The tools for Docker hosts, run inside a guest instead of on a configured host. */

import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { toAppError } from '../../base/errors.ts'
import { LOG_SCOPE } from '../../base/mask/log-access.ts'
import { valueWithoutSecrets } from '../../base/mask/mask.ts'
import { CORE } from '../../cluster/inside/home-assistant.ts'
import { HAS_DOCKERD } from '../../cluster/inside/script.ts'
import { describePlace, guestScript, machineKey } from '../../cluster/machine.ts'
import { containerInput, requireSsh } from '../containers/engine.ts'
import { dockerLogs } from '../containers/logs.ts'
import { dockerRestart, dockerStart, dockerStop } from '../containers/power.ts'
import {
  type ActionTool,
  defineActionTool,
  defineReadOnlyTool,
  refusal,
  type ToolContext,
} from '../define-tool.ts'
import { linesInput } from '../find-target.ts'
import { isProvedToHang } from './hanging.ts'
import { keyOfArgs, type MachineArgs, machineInput } from './machine-input.ts'
import { maskLog, type ReachedMachine, reachMachine } from './reach.ts'
import { belongsToSupervisor, prepareSupervised, readSupervisedLog } from './supervised.ts'

const NO_DAEMON = 69

export const DOCKER = guestScript(
  'docker',
  `${HAS_DOCKERD}\nhas_dockerd || exit ${NO_DAEMON}\nexec "$@"`,
)

/** A context whose only container host is the guest, under its label. */
const within = (context: ToolContext, { label, ref, run }: ReachedMachine): ToolContext => ({
  ...context,
  containerHosts: [label],
  ssh: {
    ...requireSsh(context),
    async exec(_host, words, { timeoutMs = seconds(15), signal } = {}) {
      const done = await run({ script: DOCKER, args: [words].flat(), timeoutMs, signal })
      if (done.code !== NO_DAEMON) return done
      throw refusal('state', 'conflict', `Docker does not run ${describePlace({ label, ref })}.`)
    },
  },
})

type Arguments = MachineArgs & { container: string; safeMode?: boolean | undefined }

const inGuest = (
  tool: ActionTool,
  verb: 'start' | 'stop' | 'restart',
  doing: string,
): ActionTool => {
  const { button } = tool.words
  return defineActionTool({
    name: `guest_docker_${verb}`,
    title: `${button} a Docker container`,
    description: `${button}s a Docker container in a guest or node.`,
    topic: 'guests',
    proof: tool.proof,
    idempotent: tool.idempotent,
    rules: tool.rules,
    words: {
      action: `${button} container[ {container}] in {label}`,
      button,
      event: `${verb} of a Docker container in`,
      tag: `${doing} a container`,
      noun: `${button} of a Docker container`,
      doing: `${doing} a Docker container`,
      afterFailure: 'Read its log on the page of its guest or node.',
    },
    tasks: [],
    input: (): z.ZodType<Arguments> => {
      const container = containerInput
      return verb === 'restart'
        ? machineInput({ container, safeMode: z.boolean().optional() })
        : machineInput({ container })
    },
    key: (args) => keyOfArgs(args),
    async prepare(context, { vmid, node, container, safeMode }) {
      const guest = await reachMachine(context, { vmid, node })
      const { label, targets, via } = guest
      const isSupervised = belongsToSupervisor(context, guest, container)
      if (safeMode && !(isSupervised && container === CORE))
        throw refusal(
          'state',
          'conflict',
          `Only the container ${CORE} of Home Assistant OS has a safe mode.`,
        )
      const prepared = isSupervised
        ? await prepareSupervised(context, guest, { verb, container, safeMode })
        : await tool.prepare(within(context, guest), { host: label, container })
      const calls = isSupervised ? prepared.plan.calls : [`${via} docker ${verb} ${container}`]
      const undo = prepared.plan.undo.replace(/^docker_/, 'guest_docker_')
      return {
        ...prepared,
        label,
        targets,
        holds: guest.holds,
        code: verb === 'start' && prepared.whyNot ? 'nothing-to-mend' : prepared.code,
        interruptsNothing:
          prepared.interruptsNothing ||
          (verb === 'restart' &&
            isProvedToHang(context, machineKey(guest.ref), { kind: 'container', name: container })),
        fingerprint: `${guest.fingerprint}|${prepared.fingerprint}`,
        plan: { ...prepared.plan, undo, calls },
      }
    },
  })
}

export const guestDockerStart = inGuest(dockerStart, 'start', 'starting')
export const guestDockerStop = inGuest(dockerStop, 'stop', 'stopping')
export const guestDockerRestart = inGuest(dockerRestart, 'restart', 'restarting')

export const guestDockerLogs = defineReadOnlyTool({
  name: 'guest_docker_logs',
  title: 'Log of a Docker container',
  description: 'Reads the newest log lines of a Docker container in a guest or node.',
  topic: 'guests',
  scope: LOG_SCOPE,
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the log of a container' },
    taint: 'always',
  },
  input: () => machineInput({ container: containerInput, lines: linesInput.optional() }),
  async read(context, { vmid, node, ...asked }, reader) {
    const guest = await reachMachine(context, { vmid, node })
    const log = await dockerLogs
      .read(within(context, guest), { ...asked, host: guest.label }, reader)
      .catch((thrown) => {
        if (
          toAppError(thrown).kind !== 'not-found' ||
          !belongsToSupervisor(context, guest, asked.container)
        )
          throw thrown
        return readSupervisedLog(guest, asked.container, asked.lines)
      })
    return valueWithoutSecrets(log, (text) => maskLog(context, guest.ref, text).join('\n'))
  },
})
