/** Adds the start and the end of each action to the incidents that it works on. */

import { actionName, actionPhrase, type NamedAction, type Phrase } from '../base/action-names.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import { repeatsCommand } from '../base/hidden-commands.ts'
import { isKeyOf } from '../base/keys.ts'
import type { ActionFacts, ActionProgress } from '../base/sentences/facts.ts'
import { findPeople, nameDoer } from '../base/sentences/record.ts'
import { splitKey } from '../base/sites.ts'
import { isOfOtherApplication } from './other-application.ts'
import type { Scene } from './problems/types.ts'
import type { Recorder } from './recorder.ts'
import { isRelated } from './related-actions.ts'
import { identityOf, type WatchedSite } from './site-watch.ts'
import type { Incident } from './store.ts'

type Options = {
  bus: Pick<Bus<Events>, 'on'>
  recorder: Pick<Recorder, 'follow' | 'followJob' | 'active'>
  watchOf(object: string): WatchedSite | undefined
  /** The name of the unit or Docker container that an incident is about. */
  serviceOf(incident: Incident): string | undefined
  /** The tools of the repair that runs for an incident. */
  runningToolsOf(incident: Incident): readonly string[]
  backupServers: (() => Scene['backupServers']) | undefined
}

const MOST_ENDED = 10
const OUTCOMES = { done: 'done', failed: 'failed', cancelled: 'stopped' } as const

/** Returns the functions that stop listening. */
export const followActions = ({
  bus,
  recorder,
  watchOf,
  serviceOf,
  runningToolsOf,
  backupServers,
}: Options): (() => void)[] => {
  const follow = (
    action: Events['action.started'],
    outcome: ActionProgress,
    { job, isInDoubt }: ActionFacts = {},
  ): void => {
    const { id, tool, target, label, service } = action
    const by = nameDoer(findPeople(action.by, action.askedBy))
    const { site, key } = splitKey(target)
    const repaired = [...recorder.active().values()].filter(
      (one) => one.object === target && runningToolsOf(one).includes(tool),
    )
    const isOfOtherRepair = ({ id: incident }: Incident): boolean =>
      repaired.length > 0 && !repaired.some((one) => one.id === incident)
    const isOfOtherService = (incident: Incident): boolean => {
      // The faults of a node, such as those of Proxmox and of an application, seldom share their repair.
      if (isKeyOf('node', key) && isOfOtherRepair(incident)) return true
      const applications = watchOf(target)?.diagnosis?.applicationsOf?.(key) ?? []
      const fault = {
        ...identityOf({ ...incident, id: incident.problem }),
        outage: incident.outage,
      }
      // The service that these tools name is a whole application.
      if (tool === 'application_restart' || tool === 'application_stop')
        return isOfOtherApplication(applications, fault, service)
      const own = service && serviceOf(incident)
      return Boolean(own) && own !== service && own !== `${service}.service`
    }
    const phrase = publicPhrase({ tool, label, target, args: { unit: service, ...action.variant } })
    recorder.follow(
      { id, tool, target, name: publicName(tool, label), phrase, by, outcome, job, isInDoubt },
      (incident) => {
        const watch = watchOf(incident.object)
        // A backup server serves all sites.
        if (!watch || (watch.id !== site && !isKeyOf('backup-server', target))) return false
        const { key: object } = splitKey(incident.object)
        const problem = incident.problem.replace(incident.object, object)
        const scene = {
          ...watch,
          snapshot: watch.snapshot(),
          backupServers: backupServers?.(),
        }
        return isRelated({ tool, target: key }, { problem, kind: incident.kind, object }, scene)
      },
      isOfOtherService,
      isOfOtherRepair,
    )
  }

  /** A short job ends before the action that has started it. */
  let endedJobs: Events['job.ended'][] = []
  const followJob = (job: Events['job.ended']): void => recorder.followJob(job, OUTCOMES[job.state])
  const onJobEnd = (job: Events['job.ended']): void => {
    endedJobs = [...endedJobs.slice(-MOST_ENDED), job]
    followJob(job)
  }

  return [
    bus.on('action.started', (action) => follow(action, 'running')),
    bus.on('action.finished', (action) => {
      const { job, state } = action
      follow(action, job && state === 'done' ? 'begun' : state, action)
      const early = endedJobs.findLast(({ id }) => id === job)
      if (early) followJob(early)
    }),
    bus.on('job.work-ended', onJobEnd),
    bus.on('job.ended', (job) => job.hasWorkEnded || onJobEnd(job)),
  ]
}

/** Every role reads incidents, and the label of a command is its line, which may hold a secret. */
export const publicName = (tool: string, label: string): string =>
  repeatsCommand(tool) ? 'Run a command' : actionName({ tool, label })

export const publicPhrase = (action: NamedAction): Phrase =>
  repeatsCommand(action.tool) ? [['run', 'a command']] : actionPhrase(action)
