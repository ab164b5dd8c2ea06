/**
 * The applications of all sites. After each look, members.ts updates the units and containers of its machine.
 * group.ts divides those, name.ts names the groups, and assemble.ts adds the checks and the ids.
 */

import { minutes } from '../../base/clock.ts'
import { isKeyOf, keyOf, parseKey } from '../../base/keys.ts'
import { keyIn, type SiteId } from '../../base/sites.ts'
import type { Checks } from '../checks/checks.ts'
import type { CheckState } from '../checks/types.ts'
import type { Inside } from '../inside/types.ts'
import { machineKey } from '../machine.ts'
import type { Site, Sites } from '../sites/types.ts'
import { findMachine, listMachines, type MachineState } from '../state/machines.ts'
import { assembleApplications, isOfApplication } from './assemble.ts'
import {
  type ApplicationChoice,
  type ApplicationChoices,
  applyChoice,
  type CheckPause,
  withoutCheck,
} from './choices.ts'
import { findByService } from './find.ts'
import { updateMembers } from './members.ts'
import { judgeApplication, judgeCheck, judgeService, showsOnlyProxy } from './state.ts'
import type { ApplicationStore, MachineRecord } from './store.ts'
import type { Application, JudgedApplication } from './types.ts'

/** A `machine` is a key without its site. Undefined stands for the checks of outside addresses. */
export type Applications = {
  of(site: SiteId, machine: string | undefined): readonly Application[]
  /** These two add the present state, for one machine or for all. */
  listOn(site: SiteId, machine: string | undefined): readonly JudgedApplication[]
  list(): JudgedApplication[]
  /** Forgets the units and containers of an application. Its checks stay. */
  forget(site: SiteId, application: Application): void
  /** Forgets what the owner has chosen for a check that is about to be deleted, so that no later check inherits it. */
  forgetCheck(name: string): void
  /** Stores what the owner wants, and returns the application that results. Throws `invalid` and `conflict`. */
  choose(application: JudgedApplication, choice: ApplicationChoice): JudgedApplication
  /** Pauses the checks of an application that was stopped on purpose, until a look finds it running. */
  pauseChecks(application: JudgedApplication, now: number): void
  /** These two list and resume the checks that a stop of this application has paused. */
  listPausedChecks(application: JudgedApplication): string[]
  resumeChecks(application: JudgedApplication): void
  close(): void
}

export type ApplicationsOptions = {
  store: ApplicationStore
  sites: Sites
  checks: Pick<Checks, 'ofMachine' | 'setPaused'>
  /** A guest that a job has restored for a test has no applications of its own. */
  isCopy(site: SiteId, vmid: number): boolean
}

/** A deleted part leaves its application once that has worked without it for this long. */
const DISPENSABLE_MS = minutes(10)

/** Grouping takes milliseconds and is asked for with each poll, so it is repeated only for other inputs. */
type Assembled = { record: MachineRecord; inputs: string; applications: Application[] }
/** The ring asks for all states with each update. */
type Judged = { inputs: string; inside: Inside | undefined; result: readonly JudgedApplication[] }

export const createApplications = (options: ApplicationsOptions): Applications => {
  const { store, sites, checks } = options
  const judged = new WeakMap<readonly Application[], Judged>()
  const assembled = new Map<string, Assembled>()

  const toObject = (site: SiteId, machine: string | undefined): string =>
    machine ? keyIn(site, machine) : 'outside'
  const findGuest = (site: SiteId, machine = ''): MachineState | undefined => {
    const cluster = sites.find(site)?.cluster
    if (isKeyOf('guest', machine)) return cluster?.guest(Number(parseKey(machine).ref))
    return cluster && findMachine(cluster.snapshot(), machine)
  }
  const listChecks = (site: SiteId, machine: string | undefined): CheckState[] =>
    checks.ofMachine(machine && keyIn(site, machine)).filter(isOfApplication)

  const of: Applications['of'] = (site, key) => {
    const object = toObject(site, key)
    const [record, states] = [store.read(object), listChecks(site, key)]
    const name = findGuest(site, key)?.name ?? parseKey(object).ref
    const watched = states.map((one) => [one.check.name, (one.owner ?? one.likelyOwner)?.name])
    const inputs = [name, ...watched].join('\n')
    const known = assembled.get(object)
    if (known?.record === record && known.inputs === inputs) return known.applications
    const { applications, ids } = assembleApplications({ site, key, name }, record, states)
    store.save(object, { ids })
    assembled.set(object, { record: store.read(object), inputs, applications })
    return applications
  }

  const listOn: Applications['listOn'] = (site, machine) => {
    const facts = {
      site,
      guest: findGuest(site, machine),
      inside: machine ? sites.find(site)?.insides?.of(machine) : undefined,
      checks: listChecks(site, machine),
      members: store.read(toObject(site, machine)).members,
    }
    const applications = of(site, machine)
    const inputs = [
      facts.guest?.condition,
      facts.checks.map(judgeCheck),
      facts.checks.map(showsOnlyProxy),
    ].join()
    const known = judged.get(applications)
    if (known?.inputs === inputs && known.inside === facts.inside) return known.result
    const result = applications.map((one) => judgeApplication(one, facts))
    judged.set(applications, { inputs, inside: facts.inside, result })
    return result
  }

  const dropMembers = (object: string, dropped: readonly { name: string }[]): void => {
    const { members } = store.read(object)
    const kept = members.filter(({ name }) => !dropped.some((one) => one.name === name))
    store.save(object, { members: kept })
  }

  const dropDispensable = (site: Site, machine: string, inside: Inside): void => {
    const object = toObject(site.id, machine)
    const gone = store
      .read(object)
      .members.filter(({ missingSince = inside.at }) => inside.at - missingSince >= DISPENSABLE_MS)
    if (gone.length === 0) return
    for (const { services, parts } of listOn(site.id, machine)) {
      const runs = services.some((one) => judgeService(one, inside) === 'up')
      if (!runs || parts.some(({ state }) => state === 'down')) continue
      // Only a check can show that an application works without its main service.
      const passes = parts.some(({ kind, state }) => kind === 'check' && state === 'up')
      const dispensable = passes ? services : services.slice(1)
      dropMembers(
        object,
        dispensable.filter(({ name }) => gone.some((one) => one.name === name)),
      )
    }
  }

  const saveChoices = (object: string, changed: ApplicationChoices): void =>
    store.save(object, { choices: { ...store.read(object).choices, ...changed } })

  const choose: Applications['choose'] = (application, choice) => {
    const { site, machine } = application
    const object = toObject(site, machine)
    const record = store.read(object)
    saveChoices(object, applyChoice(choice, application, listOn(site, machine), record))
    const { kind, name } = application.parts[0]!
    return listOn(site, machine).find(({ parts }) =>
      parts.some((one) => one.kind === kind && one.name === name),
    )!
  }

  const pauseChecks: Applications['pauseChecks'] = ({ site, machine, services, parts }, at) => {
    const object = toObject(site, machine)
    const running = parts.filter(({ kind, state }) => kind === 'check' && state !== 'stopped')
    const added = running.map(({ name }) => ({ check: name, service: services[0]!, at }))
    saveChoices(object, { paused: [...(store.read(object).choices?.paused ?? []), ...added] })
    for (const { check } of added) checks.setPaused(check, true)
  }

  const listPauses = (site: SiteId, machine: string | undefined): readonly CheckPause[] =>
    store.read(toObject(site, machine)).choices?.paused ?? []

  /** A split may have parted a check from the service whose stop has paused it. */
  const findAwaited = (
    site: SiteId,
    machine: string | undefined,
    { check, service }: CheckPause,
  ): CheckPause['service'] => {
    const { services = [] } = of(site, machine).find((one) => one.checks.includes(check)) ?? {}
    return services.find(({ name }) => name === service.name) ?? services[0] ?? service
  }

  const listPausesOf = ({ site, machine, services }: JudgedApplication): CheckPause[] =>
    listPauses(site, machine).filter((one) =>
      services.some(({ name }) => name === findAwaited(site, machine, one).name),
    )

  /** A check that was renamed meanwhile is found among the checks of its application. */
  const listPaused = (
    site: SiteId,
    machine: string | undefined,
    pauses: CheckPause[],
  ): string[] => {
    const states = listChecks(site, machine)
    const names = pauses.flatMap(({ check, service }) =>
      states.some((one) => one.check.name === check)
        ? check
        : (findByService(of(site, machine), service)?.checks ?? []),
    )
    return states
      .filter(({ check, isPaused }) => isPaused && names.includes(check.name))
      .map(({ check }) => check.name)
  }

  const endPauses = (site: SiteId, machine: string | undefined, ended: CheckPause[]): void => {
    if (ended.length === 0) return
    for (const name of listPaused(site, machine, ended))
      checks.setPaused(name, false, { awaitsStart: true })
    const paused = listPauses(site, machine).filter((one) => !ended.includes(one))
    saveChoices(toObject(site, machine), { paused })
  }

  const resumeStarted = (site: SiteId, machine: string, inside: Inside): void => {
    // A service that crashes at its next start must be reported too.
    const started = listPauses(site, machine).filter(
      (one) =>
        inside.at > one.at &&
        ['up', 'down'].includes(judgeService(findAwaited(site, machine, one), inside)),
    )
    endPauses(site, machine, started)
  }

  const learn = (site: Site, machine: string, inside: Inside): void => {
    const object = toObject(site.id, machine)
    const { members } = store.read(object)
    const { services = [], files = {} } = site.changes.surveyOf(machine) ?? {}
    const connections = site.insides?.connectionsOf(machine) ?? []
    store.save(object, {
      members: updateMembers(members, { inside, services, files, connections }),
    })
    dropDispensable(site, machine, inside)
    resumeStarted(site.id, machine, inside)
  }

  for (const site of sites.all)
    site.insides?.onLook((machine, inside) => learn(site, machine, inside))
  // The next guest with this number is another guest.
  const stopListening = sites.all.map(({ id, bus }) =>
    bus.on('guest.vanished', ({ vmid }) => {
      const object = toObject(id, keyOf('guest', vmid))
      store.remove(object)
      assembled.delete(object)
    }),
  )

  const listIn = (site: Site): JudgedApplication[] =>
    listMachines(site.cluster.snapshot())
      .filter(({ template, vmid }) => !template && !(vmid && options.isCopy(site.id, vmid)))
      .flatMap((machine) => listOn(site.id, machineKey(machine)))

  const list: Applications['list'] = () => [
    ...sites.all.flatMap(listIn),
    ...listOn(undefined, undefined),
  ]

  const forgetCheck: Applications['forgetCheck'] = (name) => {
    const application = list().find((one) => one.checks.includes(name))
    if (!application) return
    const object = toObject(application.site, application.machine)
    const { choices } = store.read(object)
    if (choices) saveChoices(object, withoutCheck(choices, application, name))
  }

  return {
    of,
    listOn,
    list,
    forgetCheck,
    forget: (site, { machine, services }) => dropMembers(toObject(site, machine), services),
    choose,
    pauseChecks,
    listPausedChecks: (one) => listPaused(one.site, one.machine, listPausesOf(one)),
    resumeChecks: (one) => endPauses(one.site, one.machine, listPausesOf(one)),
    close() {
      for (const stop of stopListening) stop()
    },
  }
}
