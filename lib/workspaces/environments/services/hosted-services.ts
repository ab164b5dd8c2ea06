/**
 * The web services in environments. They are reached through SSH, never by address: the host key
 * proves which container answers, whatever address it reports.
 */
import type { Duplex } from 'node:stream'
import { type Clock, isWithin, minutes } from '../../../base/clock.ts'
import { unlessFull } from '../../../base/db/disk-full.ts'
import { AppError } from '../../../base/errors.ts'
import type { ProvidedCheck } from '../../../cluster/checks/checks.ts'
import { checkOf } from '../../../cluster/checks/define.ts'
import { runCheck } from '../../../cluster/checks/run/run.ts'
import type { Ssh } from '../../../cluster/ssh/ssh.ts'
import { hostNameOf } from '../build/services.ts'
import type { Environment, EnvironmentStore } from '../build/store.ts'
import type { EnvironmentService } from '../files/schema.ts'
import { definitionOf, type HostedServiceHealth, healthOf } from './health.ts'
import { labelOf } from './host-names.ts'
import { createServiceLogins, type ServiceLogins } from './logins.ts'

export type HostedService = EnvironmentService & {
  environment: Environment
  /** The first part of its host name. */
  label: string
  /** Unlike the label, it never passes to a later environment of the same name. */
  key: string
}

export type HostedServices = {
  /** The exposed service with this label. */
  find(label: string): HostedService | undefined
  /** Throws `unreachable` if its environment is off, `failed` if nothing listens, and as SSH does. */
  connect(service: HostedService, signal: AbortSignal): Promise<Duplex>
  /** Puts off the idle stop of its environment. */
  recordUse(service: HostedService): void
  /** Undefined without a recent check, and while its environment does not run. */
  healthOf(service: HostedService): HostedServiceHealth | undefined
  /** Checks the services of one environment or of all, within three seconds. */
  check(environment?: Environment): Promise<void>
  /** The same as service checks, for the environments that run now. */
  checks(): ProvidedCheck[]
  logins: ServiceLogins
}

type Options = {
  store: EnvironmentStore
  shell: Pick<Ssh, 'tunnel'>
  clock: Clock
  conditionOf(vmid: number): string | undefined
}

const HEALTH_LASTS_MS = minutes(3)
const RECORD_USE_EVERY_MS = minutes(1)

/** The services that an environment was built with. */
export const servicesOf = (environment: Environment): HostedService[] =>
  environment.settings.services.map((service) => ({
    ...service,
    environment,
    label: labelOf(environment, service),
    key: `${environment.id}/${service.name}`,
  }))

export const createHostedServices = (options: Options): HostedServices => {
  const { store, shell, clock } = options
  const health = new Map<string, HostedServiceHealth>()
  const conditionOf = ({ environment: { vmid } }: HostedService) =>
    vmid === undefined ? undefined : options.conditionOf(vmid)
  const isRunning = (service: HostedService) =>
    service.environment.readyAt !== undefined && conditionOf(service) === 'running'
  const isRecent = ({ at }: HostedServiceHealth) => isWithin(at, HEALTH_LASTS_MS, clock.now())

  const connect: HostedServices['connect'] = async (service, signal) => {
    const { environment, port } = service
    if (environment.readyAt === undefined || conditionOf(service) === 'stopped')
      throw new AppError('unreachable', `The environment ${environment.name} does not run.`, {
        next: 'Start it on its page in Jarvis.',
      })
    return shell.tunnel(hostNameOf(environment), port, signal)
  }
  const checkFor = (service: HostedService) => {
    const definition = definitionOf(service, service.label, service.environment.vmid)
    const run = async () => {
      const check = checkOf(definition, 'environment')
      const result = await runCheck(check, clock, (signal) => connect(service, signal))
      health.set(service.key, healthOf(service, result, clock.now()))
      return result
    }
    return { definition, run }
  }
  const checksOf = (environments: readonly Environment[]) => {
    for (const [key, last] of health) if (!isRecent(last)) health.delete(key)
    return environments.flatMap(servicesOf).filter(isRunning).map(checkFor)
  }

  return {
    connect,
    logins: createServiceLogins(clock),
    // Two plans made at the same moment can claim one label. The older environment keeps it.
    find: (label) =>
      store
        .list()
        .sort((a, b) => a.createdAt - b.createdAt)
        .flatMap(servicesOf)
        .find((service) => service.label === label && service.expose !== 'none'),
    recordUse({ environment: { id } }) {
      const now = clock.now()
      if (isWithin(store.find(id)?.usedAt ?? 0, RECORD_USE_EVERY_MS, now)) return
      unlessFull(
        () => store.change(id, { usedAt: now }),
        () => undefined,
      )
    },
    healthOf(service) {
      const last = health.get(service.key)
      return last && isRecent(last) && isRunning(service) ? last : undefined
    },
    async check(environment) {
      await Promise.all(
        checksOf(environment ? [environment] : store.list()).map(({ run }) => run()),
      )
    },
    checks: () => checksOf(store.list()),
  }
}
