/** The steps of a build: plan, container, provision, activate. Each can be repeated. */
import { minutes } from '../../../base/clock.ts'
import { AppError, toAppError } from '../../../base/errors.ts'
import { createLineMask } from '../../../base/mask/mask.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { finishOrCancel, requireSuccess } from '../../../cluster/proxmox/tasks/own-tasks.ts'
import type { HostKey } from '../../../cluster/ssh/host-keys.ts'
import type { JobStep, StepContext } from '../../../jobs/types.ts'
import type { ResolvedEnvironment } from '../files/schema.ts'
import { fillSecrets, secretsOf } from '../files/secret-references.ts'
import { hasClosedPorts } from '../services/closed-ports.ts'
import { snapshotStep } from './clean-state.ts'
import { closeFromNode } from './close-from-node.ts'
import { changesAfterCreation, featureList, featuresOfRoot } from './container-settings.ts'
import { createContainer, wasCreated } from './create-container.ts'
import { getTemplate } from './download-template.ts'
import { findContainer } from './find-container.ts'
import { findAddress, logIn, renewHostKey } from './first-login.ts'
import { cancelScript, hasSucceeded, runScript } from './guest-script.ts'
import { OWN_TAG } from './ownership.ts'
import type { Placement } from './placement.ts'
import { placeBuild } from './plan.ts'
import {
  CLOSE_PORTS,
  type ProvisionStep,
  portSteps,
  provisionSteps,
  scriptsAtStart,
} from './provision-scripts.ts'
import { scriptFailure, TAIL_LENGTH } from './script-failure.ts'
import { type BuildServices, hostNameOf } from './services.ts'

export type BuildInput = { id: string; settings: ResolvedEnvironment }
type Step = JobStep<BuildInput>
type Context = StepContext<BuildInput>

const PLAN = 'Plan'
export const CREATE = 'Create the container'
export const LOG_IN = 'Log in'

export const buildSteps = (services: BuildServices, { settings }: BuildInput): Step[] => [
  ...inPhase('Container', [
    planStep(services),
    templateStep(services),
    createStep(services),
    markStep(services),
    ...(featuresOfRoot(settings).length > 0 ? [featureStep(services)] : []),
    // A copy starts the services of its source.
    startStep(services, (context) => placementOf(context)?.source !== undefined),
    addressStep(services),
    loginStep(services),
  ]),
  ...inPhase(
    'Tools',
    provisionSteps(settings).map((s) => scriptStep(services, s)),
  ),
  ...inPhase('Finish', [
    snapshotStep(services, (context) => bringUp(services, context)),
    ...scriptsAtStart(settings).map((s) => scriptStep(services, s)),
  ]),
]

const inPhase = (phase: string, steps: Step[]): Step[] => steps.map((step) => ({ ...step, phase }))

const planStep = (services: BuildServices): Step => ({
  name: PLAN,
  isDone: () => false,
  async run({ input, save, attempt }) {
    // If cloning failed, the next attempt does without. A clone that exists is still treated as one.
    const exists = () =>
      findContainer(services, services.store.find(input.id)).then(Boolean, () => false)
    const placement = await placeBuild(services, input.settings, attempt === 1 || (await exists()))
    save(placement)
    return `on ${placement.node}, disk on ${placement.storage}`
  },
})

const placementOf = ({ savedBy }: Pick<Context, 'savedBy'>) => savedBy(PLAN) as Placement

const templateStep = (services: BuildServices): Step => ({
  name: 'Get the template',
  timeoutMs: minutes(60),
  isDone: () => false,
  run: (context) => getTemplate(services, placementOf(context), context),
})

const createStep = (services: BuildServices): Step => ({
  name: CREATE,
  timeoutMs: minutes(15),
  isDone: (context) => wasCreated(services, context),
  run: (context) => createContainer(services, placementOf(context), context),
})

/** What runs after each later start: the address may be another one then. */
export const startSteps = (services: BuildServices, { settings }: BuildInput): Step[] => [
  ...bringUpSteps(services),
  ...scriptsAtStart(settings).map((s) => scriptStep(services, s)),
]

/** `scripts` follow these steps. If one of them closes ports, the container does not boot without those rules. */
export const bringUpSteps = (
  services: BuildServices,
  scripts: readonly ProvisionStep[] = [],
): Step[] => [
  startStep(services, () => scripts.some(({ title }) => title === CLOSE_PORTS)),
  addressStep(services),
  loginStep(services),
]

/** They never start the container. One that runs can also close its ports itself, at an address that may be new. */
export const closingSteps = (services: BuildServices, { settings }: BuildInput): Step[] => {
  const scripts = portSteps(settings).map((s) => scriptStep(services, s))
  const run = async (context: Context): Promise<undefined> => {
    try {
      await closeFromNode(services, context)
    } catch (thrown) {
      if (context.signal.aborted || !(await startStep(services).isDone?.(context))) throw thrown
      logNodeFailure(context, thrown)
      // Only a later attempt starts a container that is off.
      for (const step of [addressStep(services), loginStep(services), ...scripts])
        await step.run({ ...context, attempt: 1 }).catch(dropAdvice)
    }
  }
  return [{ name: CLOSE_PORTS, timeoutMs: minutes(10), isDone: () => false, run }]
}

const logNodeFailure = ({ log }: Context, thrown: unknown): void =>
  log(`Jarvis could not close the ports from the node. ${toAppError(thrown).message}`)

/** The advice of a failed script is written for a build, and would have the owner delete the environment. */
const dropAdvice = (thrown: unknown): never => {
  const isOfScript = thrown instanceof AppError && ['failed', 'timeout'].includes(thrown.kind)
  throw isOfScript ? new AppError(thrown.kind, thrown.message) : thrown
}

const refOf = async (services: BuildServices, { input }: Context): Promise<GuestRef> =>
  (await findContainer(services, services.store.find(input.id))).ref

/** The second mark of ownership. It cannot be part of the creation. */
const markStep = (services: BuildServices): Step => ({
  name: 'Mark it as ours',
  title: 'Add the tag',
  isDone: () => false,
  async run(context) {
    const ref = await refOf(services, context)
    const changes = changesAfterCreation(context.input.settings, placementOf(context))
    const write = await services.proxmox.guests.configure(ref, changes)
    requireSuccess(await write.outcome)
    services.store.change(context.input.id, { markedAt: services.clock.now() })
    return `tag ${OWN_TAG}`
  },
})

const featureStep = (services: BuildServices): Step => ({
  name: 'Set features on the node',
  isDone: () => false,
  async run(context) {
    const ref = await refOf(services, context)
    const features = featureList(context.input.settings)
    const { nodes } = services
    if (!nodes)
      throw new AppError('conflict', `Features ${features} need an SSH key for the nodes.`, {
        next: `On ${ref.node}: pct set ${ref.vmid} --features ${features}`,
      })
    const command = ['pct', 'set', String(ref.vmid), '--features', features]
    const { code, stderr } = await nodes.exec(nodes.host(ref.node).name, command, {
      signal: context.signal,
    })
    if (code !== 0) throw new AppError('failed', `${ref.node}: ${stderr.slice(0, 300)}`)
    return features
  },
})

/** `lacksRules`: a later step closes the ports, and also makes up for a node that cannot do it beforehand. */
const startStep = (services: BuildServices, lacksRules?: (context: Context) => boolean): Step => ({
  name: 'Start it',
  title: 'Start the container',
  timeoutMs: minutes(3),
  async isDone(context) {
    const status = await services.proxmox.guests.status(await refOf(services, context))
    return status.status === 'running'
  },
  async run(context) {
    const ref = await refOf(services, context)
    const { status } = await services.proxmox.guests.status(ref)
    if (status === 'running') return 'it was running already'
    if (hasClosedPorts(context.input.settings) && lacksRules?.(context))
      await closeFromNode(services, context).catch((thrown) => logNodeFailure(context, thrown))
    context.signal.throwIfAborted()
    try {
      const write = await services.proxmox.guests.start(ref, { role: 'environments' })
      requireSuccess(
        await finishOrCancel(services.proxmox.tasks, write, context.signal, 'environments'),
      )
      return undefined
    } catch (thrown) {
      // The state lags behind a start that was requested before a restart of the server.
      if (/already running/.test(toAppError(thrown).message)) return 'it was running already'
      throw thrown
    }
  },
})

/** A step is often repeated because its node was lost; the container is off then. */
const restartIfOff = async (services: BuildServices, context: Context): Promise<void> => {
  if (context.attempt === 1 || (await startStep(services).isDone?.(context))) return
  context.log('The container is off and is started again.')
  await bringUp(services, context)
}

/** Starts the container unless it runs, and waits until it takes commands. */
const bringUp = async (services: BuildServices, context: Context): Promise<void> => {
  await startStep(services).run(context)
  const ref = await refOf(services, context)
  const { input, signal } = context
  services.store.change(input.id, { address: await findAddress(services, ref, signal) })
  await logIn(services, hostOf(context), ref, { signal })
  services.reportStatus?.({ vmid: ref.vmid, status: 'running' })
}

const addressStep = (services: BuildServices): Step => ({
  name: 'Find its address',
  title: 'Get the IP address',
  isDone: () => false,
  async run(context) {
    await restartIfOff(services, context)
    const ref = await refOf(services, context)
    const address = await findAddress(services, ref, context.signal)
    services.store.change(context.input.id, { address })
    return address
  },
})

const loginStep = (services: BuildServices): Step => ({
  name: LOG_IN,
  isDone: () => false,
  async run(context) {
    await restartIfOff(services, context)
    const ref = await refOf(services, context)
    const renewed = context.saved as HostKey | undefined
    await logIn(services, hostOf(context), ref, { signal: context.signal, renewed })
    services.reportStatus?.({ vmid: ref.vmid, status: 'running' })
    const isFresh = services.store.find(context.input.id)?.readyAt === undefined
    if (isFresh && placementOf(context)?.source)
      await renewHostKey(services, hostOf(context), ref, context)
  },
})

const hostOf = ({ input }: Context) => hostNameOf({ id: input.id, name: input.settings.name })

export const scriptStep = (
  services: BuildServices,
  { title, run, script }: ProvisionStep,
): Step => {
  const { shell, clock } = services
  const prepare = async ({ input }: Context) => {
    const secrets: string[] = []
    const read = (name: string) => {
      const value = services.readSecret(name, `environment: ${input.settings.name}`)
      if (value !== undefined) secrets.push(value)
      return value
    }
    // A script can print what an earlier step wrote.
    for (const name of secretsOf(input.settings)) read(name)
    const fill = (text: string) => fillSecrets(text, { read, address: services.ownAddress() })
    const keys = [...(await services.publicKeys()), ...input.settings.access.ssh_keys]
    const made = script(fill, keys)
    if (run !== undefined && !services.store.isLenient(run)) made.text = `set -e\n${made.text}`
    return { made, secrets }
  }
  return {
    name: title,
    // The script has its own limit, which ends it in the container.
    timeoutMs: minutes(24 * 60),
    async isDone(context) {
      // Nothing is saved if a person runs the step again, and then it shall run.
      if (context.saved === undefined) return false
      const { made } = await prepare(context)
      return hasSucceeded(shell, hostOf(context), made)
    },
    async run(context) {
      await restartIfOff(services, context)
      context.save('started')
      const { made, secrets } = await prepare(context)
      const host = hostOf(context)
      const isCopied = context.attempt === 1 && placementOf(context)?.source !== undefined
      if (isCopied && (await hasSucceeded(shell, host, made))) return 'copied'
      const mask = createLineMask(secrets, context.log)
      let tail = ''
      const onOutput = (text: string) => {
        tail = (tail + text).slice(-TAIL_LENGTH)
        mask.add(text)
      }
      const options = { shell, host, clock, signal: context.signal, onOutput }
      const code = await runScript(made, options).catch(async (thrown) => {
        if (context.signal.reason instanceof AppError)
          await cancelScript(shell, host, made.name).catch(() => undefined)
        throw thrown
      })
      mask.end()
      if (code !== 0) throw scriptFailure({ title, code, limitMs: made.timeoutMs, tail })
      return undefined
    },
    canSkip: true,
  }
}
