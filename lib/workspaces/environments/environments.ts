/**
 * Environments: containers that Jarvis builds from files, keeps and deletes. Everything that changes
 * the cluster is a job. Only the tools of lib/tools/environments/ start jobs, after their checks.
 */
import { randomUUID } from 'node:crypto'
import type { Clock } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import { parseDuration } from '../../base/input/values.ts'
import type { Job, JobRequester } from '../../base/job.ts'
import type { Log } from '../../base/log.ts'
import { nearest } from '../../base/suggest.ts'
import type { Write } from '../../cluster/proxmox/types.ts'
import { createSlots } from '../../cluster/ssh/concurrency.ts'
import { createHostKeys } from '../../cluster/ssh/host-keys.ts'
import type { SshIdentity } from '../../cluster/ssh/identity.ts'
import { createSsh, type Ssh } from '../../cluster/ssh/ssh.ts'
import type { Jobs } from '../../jobs/jobs.ts'
import { type Adoption, adoptContainer } from './build/adopt.ts'
import type { BackupVolume } from './build/destroy-steps.ts'
import { type FoundContainer, findContainer, wasReplaced } from './build/find-container.ts'
import { findUse } from './build/find-use.ts'
import { environmentHosts } from './build/hosts.ts'
import { createPortMeasure } from './build/measure-ports.ts'
import { createPinHostKey } from './build/pin-host-key.ts'
import { type BuildPlan, planBuild } from './build/plan.ts'
import type { ResetInput } from './build/power-steps.ts'
import { type BuildServices, hostNameOf } from './build/services.ts'
import type { BuildInput } from './build/steps.ts'
import { createEnvironmentStore, type Environment } from './build/store.ts'
import { rereadForApply, rereadForBuild, rereadForClosing } from './changed-file.ts'
import { settingsAfterReset } from './files/applying.ts'
import { differencesOf } from './files/differences.ts'
import type { EnvironmentFiles } from './files/environment-files.ts'
import type { HelperScript, ResolvedEnvironment } from './files/schema.ts'
import { createApprovedScripts } from './helper-scripts/approved.ts'
import { defineKinds, targetOf } from './job-kinds.ts'
import { createLeases, type Leases } from './leases.ts'
import { CLOSING_JOB, type Closing, createClosing } from './services/closing.ts'
import { requireRoutable } from './services/host-names.ts'
import { createHostedServices, type HostedServices } from './services/hosted-services.ts'

export type EnvironmentsOptions = {
  db: Db
  clock: Clock
  log: Log
  jobs: Jobs
  proxmox: BuildServices['proxmox']
  identity: SshIdentity
  /** Commands on the nodes; undefined without an SSH key. */
  ssh?: Pick<Ssh, 'exec' | 'host'> | undefined
  backups: BuildServices['backups']
  readSecret: BuildServices['readSecret']
  ownAddress: BuildServices['ownAddress']
  /** Whether `server.url` is an https address, which public services need. */
  hasHttpsUrl: boolean
  files: Environments['files']
  /** `running` or `stopped`; undefined if that is unknown. */
  conditionOf(vmid: number): string | undefined
  reportStatus?: BuildServices['reportStatus']
  /** The SSH port of containers; only the simulated cluster has another one than 22. */
  sshPort?: number | undefined
}

/** `isTemplate`: the build ends with a template; its settings come from `templateSettingsOf`. */
export type BuildOptions = { isTemplate?: boolean }

export type Environments = {
  /** What environments are made from. */
  files: Pick<EnvironmentFiles, 'unreviewed' | 'markReviewed'> & {
    list(): { name: string; description: string; isAbstract: boolean }[]
    /** Throws `not-found`, `invalid`, and `conflict` for abstract files. */
    resolve(name: string, text?: string): ResolvedEnvironment
  }
  /** By name. */
  list(): Environment[]
  /** Throws `not-found` with a similar name. */
  named(name: string): Environment
  /** Its newest job, running or ended: the build, a start, a stop, a reset or the deletion. */
  job(environment: Pick<Environment, 'name'>): Job | undefined
  /** Its build while that is not complete, else its newest job. */
  jobToContinue(environment: Environment): Job | undefined
  /** Resolves when a job has ended, or with its present state when the server stops. */
  ended: Jobs['ended']
  /** Throws `conflict` if the name is taken or no node fits. Changes nothing. */
  plan(settings: ResolvedEnvironment, options?: BuildOptions): Promise<BuildPlan>
  /** Records the environment and starts its build. Throws `conflict` if the name is taken. */
  create(settings: ResolvedEnvironment, by: JobRequester, options?: BuildOptions): Job
  /** Goes on with the job that failed, from the failed step or a named one. */
  retry(environment: Environment, by: JobRequester, from?: string): Job
  /** Goes on with its build from a position, with other settings. */
  retryWith(
    environment: Environment,
    by: JobRequester,
    settings: ResolvedEnvironment,
    position: number,
  ): Job
  /** Brings it to other settings. */
  apply(environment: Environment, settings: ResolvedEnvironment, by: JobRequester): Job
  /** Its settings with the open ports closed, and why Jarvis cannot close any now. */
  planClosing(environment: Environment): { settings: ResolvedEnvironment; whyNot?: string }
  /** Loads the rules of these settings, and changes nothing else. */
  closePorts(environment: Environment, settings: ResolvedEnvironment, by: JobRequester): Job
  /** Closes open ports when it is time. */
  closing: Closing
  /** Work that would be lost with its disk, one line for each repository; or why Jarvis cannot look. */
  findWork(
    environment: Environment,
  ): Promise<{ work: string[]; now?: string[]; whyUnknown?: string }>
  /** Starts it, and runs its scripts for that. */
  start(environment: Environment, by: JobRequester): Job
  stop(environment: Environment, by: JobRequester): Job
  /** Returns to the state after its build, and starts it. Throws `conflict` without a snapshot. */
  reset(environment: Environment, by: JobRequester, saving?: ResetInput['saving']): Job
  /** Moves the end of its lease; undefined: no end. */
  extend(environment: Environment, endsAt: number | undefined): void
  /** Cancels its job, deletes the container, proves that it is gone, and forgets it. */
  destroy(
    environment: Environment,
    by: JobRequester,
    backups?: readonly BackupVolume[],
  ): Promise<Job>
  /** Removes what Jarvis knows of it. The container, if there is one, stays. */
  forget(environment: Environment): void
  /** Marks a container that a person made. Throws `conflict` if the name is taken. */
  adopt(what: Adoption): Promise<Write>
  /** Ends them when it is time. */
  leases: Leases
  /** Whether a build with this community script, at this commit, was approved before. */
  isScriptApproved(script: HelperScript): boolean
  /** The web services in them. */
  services: HostedServices
  /** The container with both marks of ownership. Throws `not-found`, `conflict`. */
  find(environment: Environment): Promise<FoundContainer>
  close(): void
}

export const createEnvironments = (options: EnvironmentsOptions): Environments => {
  const { db, clock, log, jobs, proxmox, identity, ssh: nodes } = options
  const store = createEnvironmentStore(db)
  const approvedScripts = createApprovedScripts(db)
  const keys = createHostKeys({ db, clock })
  const asRoot = () => environmentHosts(store, () => 'root', options.sshPort)
  const shell = createSsh({ hosts: asRoot, identity, db, clock, log })
  const forget = (id: string) => {
    const environment = store.find(id)
    if (!environment) return
    db.tx(() => {
      keys.forget(hostNameOf(environment))
      store.remove(id)
    })
  }
  const reserve: BuildServices['reserve'] = (id, place) =>
    db.tx(() => {
      keys.forget(hostNameOf(store.find(id)!))
      store.change(id, { ...place, address: undefined, markedAt: undefined, hasSnapshot: false })
    })
  const services: BuildServices = {
    ...{ proxmox, shell, nodes, store, clock, forget, reserve },
    pinHostKey: createPinHostKey({ proxmox, shell, identity, db, clock, log }),
    reportStatus: options.reportStatus,
    creations: createSlots({ maxRunning: 1 }),
    backups: options.backups,
    readSecret: options.readSecret,
    ownAddress: options.ownAddress,
    publicKeys: () => identity.publicKeys(),
  }
  const leases = createLeases({
    ...{ store, clock, log },
    isRunning({ vmid }) {
      const condition = vmid === undefined ? undefined : options.conditionOf(vmid)
      return condition === undefined ? undefined : condition === 'running'
    },
    isBusy: (environment) => jobs.openOn(targetOf(environment.name)) !== undefined,
    findUse: (environment) => findUse(shell, hostNameOf(environment)),
    wasReplaced: (environment) => wasReplaced(services, environment),
  })
  const beingDeleted = new Set<string>()
  const isOutdated = (job: Job): boolean => {
    const { id, settings } = job.input as BuildInput
    const environment = store.find(id)!
    try {
      if (job.kind === kinds.build.kind)
        return rereadForBuild(options.files, environment, job) !== undefined
      if (job.kind !== kinds.apply.kind && job.kind !== CLOSING_JOB) return false
      const reread = job.kind === CLOSING_JOB ? rereadForClosing : rereadForApply
      return differencesOf(settings, reread(options.files, environment).settings).length > 0
    } catch {
      return true
    }
  }
  const kinds: ReturnType<typeof defineKinds> = defineKinds(services, { beingDeleted, isOutdated })
  for (const kind of Object.values(kinds)) jobs.register(kind)

  const openJob = ({ name }: Pick<Environment, 'name'>) => jobs.openOn(targetOf(name))
  const lastJob = ({ name }: Pick<Environment, 'name'>) =>
    jobs.list({ target: targetOf(name), limit: 1 })[0]
  const jobToContinue = ({ name, readyAt, isTemplate }: Environment) => {
    if (readyAt !== undefined) return lastJob({ name })
    const { kind } = isTemplate ? kinds.prepare : kinds.build
    return jobs.list({ kind, target: targetOf(name), limit: 1 })[0]
  }
  const isRunning = ({ vmid }: Environment): boolean | undefined => {
    const condition = vmid === undefined ? undefined : options.conditionOf(vmid)
    return condition === 'running' || condition === 'stopped' ? condition === 'running' : undefined
  }
  const planClosing: Environments['planClosing'] = (environment) => {
    const { name, readyAt, isTemplate } = environment
    const { settings, changes } = rereadForClosing(options.files, environment)
    if (readyAt === undefined) return { settings, whyNot: `The build of ${name} is not complete.` }
    if (isTemplate) return { settings, whyNot: `${name} is a template.` }
    if (isRunning(environment) === undefined)
      return { settings, whyNot: `Jarvis cannot see the container of ${name}.` }
    return changes.length > 0 ? { settings } : { settings, whyNot: `${name} has no port to close.` }
  }

  return {
    files: options.files,
    ended: jobs.ended,
    list: store.list,
    named: (name) => store.named(name) ?? missing(name, store.list()),
    job: lastJob,
    jobToContinue,
    async plan(settings, how) {
      requireFree(store.named(settings.name))
      const others = store.list().map((other) => other.settings)
      requireRoutable(settings, others, options.hasHttpsUrl)
      return planBuild(services, settings, how)
    },
    create(settings, by, { isTemplate = false } = {}) {
      const now = clock.now()
      const { name, lifetime, at_end: atEnd } = settings
      const id = randomUUID()
      const lease = lifetime === undefined ? undefined : parseDuration(lifetime)
      return db.tx(() => {
        requireFree(store.named(name))
        if (settings.helper_script) approvedScripts.add(settings.helper_script, now)
        store.insert({
          ...{ id, name, settings, createdAt: now, createdBy: by.name },
          endsAt: lease && now + lease,
          deletesAtEnd: lease !== undefined && atEnd === 'delete',
        })
        store.change(id, { isTemplate })
        return jobs.start(isTemplate ? kinds.prepare : kinds.build, { id, settings }, by)
      })
    },
    retry(environment, by, from) {
      const last = jobToContinue(environment)
      if (last) return jobs.retry(last.id, by, from)
      throw new AppError('not-found', `${environment.name} has no job to resume.`)
    },
    retryWith(environment, by, settings, position) {
      const { id } = environment
      const job = jobs.retryWith(jobToContinue(environment)!.id, by, { id, settings }, position)
      if (settings.helper_script) approvedScripts.add(settings.helper_script, clock.now())
      store.setSettings(id, settings)
      return job
    },
    apply: ({ id, settings: before }, settings, by) =>
      jobs.start(kinds.apply, { id, settings, before }, by),
    planClosing,
    closePorts(environment, settings, by) {
      const { id, settings: before } = environment
      const wasRunning = isRunning(environment) === true
      return jobs.start(kinds.closePorts, { id, settings, before, wasRunning }, by)
    },
    closing: createClosing({
      clock,
      log,
      list: store.list,
      canClose: (environment) => !openJob(environment) && !planClosing(environment).whyNot,
      isRunning: (environment) => isRunning(environment) === true,
      isInUse: async (environment) =>
        (await findUse(shell, hostNameOf(environment))).now.length > 0,
      measure: createPortMeasure(services, (environment) =>
        openJob(environment) ? undefined : (lastJob(environment)?.id ?? 0),
      ),
      jobsOf: ({ name }) => jobs.latestOn(CLOSING_JOB, targetOf(name)),
    }),
    async findWork(environment) {
      const { vmid, address, isTemplate } = environment
      if (vmid === undefined || !address || isTemplate) return { work: [] }
      if (options.conditionOf(vmid) === 'stopped') return { work: [], whyUnknown: 'it is stopped' }
      return findUse(shell, hostNameOf(environment)).catch(() => ({
        work: [],
        whyUnknown: 'it does not answer',
      }))
    },
    start: ({ id, settings }, by) => jobs.start(kinds.start, { id, settings }, by),
    stop: ({ id, settings }, by) => jobs.start(kinds.stop, { id, settings }, by),
    reset(environment, by, saving) {
      const { id, settings: present, built, name, hasSnapshot } = environment
      // The record lacks the ports whose rules were lost, which the reset would otherwise open.
      const settings = built
        ? settingsAfterReset(planClosing(environment).settings, built)
        : present
      if (hasSnapshot) return jobs.start(kinds.reset, { id, settings, saving, before: built }, by)
      throw new AppError('conflict', `${name} has no snapshot of its clean state.`, {
        next: 'Its storage takes no snapshots. Delete it and build it again.',
      })
    },
    extend: ({ id }, endsAt) => store.change(id, { endsAt, warnedAt: undefined }),
    async destroy(environment, by, backups = []) {
      const open = openJob(environment)
      if (open?.kind === kinds.destroy.kind) return open
      if (open) {
        jobs.cancel(open.id, by)
        beingDeleted.add(environment.id)
        await jobs.ended(open.id).finally(() => beingDeleted.delete(environment.id))
      }
      const { id, settings } = environment
      return jobs.start(kinds.destroy, { id, settings, backups }, by)
    },
    forget(environment) {
      const open = openJob(environment)
      if (open) throw new AppError('conflict', `${open.title} is running.`, { next: 'Cancel it.' })
      forget(environment.id)
    },
    leases,
    isScriptApproved: approvedScripts.has,
    services: createHostedServices({ store, shell, clock, conditionOf: options.conditionOf }),
    adopt: (what) => adoptContainer(services, what),
    find: (environment) => findContainer(services, environment),
    close: () => shell.closeAll(),
  }
}

const requireFree = (other: Environment | undefined): void => {
  if (!other) return
  throw new AppError('conflict', `There is an environment ${other.name} already.`, {
    next: 'Delete it first, or use a copy of its file with another name.',
  })
}

const missing = (name: string, all: Environment[]): never => {
  const names = all.map((e) => e.name)
  const meant = nearest(name, names)
  const known =
    names.length > 0
      ? `Environments: ${names.join(', ')}.`
      : 'There are no environments at present.'
  throw new AppError('not-found', `There is no environment ${name}.`, {
    next: meant ? `Did you mean ${meant}?` : known,
  })
}
