/** What a person says about an incident: that it is dealt with or meant, or that an application is broken or works. */

import type { Clock } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import { parseKey } from '../base/keys.ts'
import { type SiteId, splitKey } from '../base/sites.ts'
import { findMachine } from '../cluster/state/machines.ts'
import type { BrokenReport } from './broken-reports.ts'
import type { Problem } from './problems/problems.ts'
import { GUEST_DOWN, isTurnedOff } from './problems/turned-off.ts'
import type { Recorder } from './recorder.ts'
import { isAboutData } from './recovered-data.ts'
import { goesWith, mayBeRemoved } from './removal.ts'
import { identityOf, type SiteWatch } from './site-watch.ts'
import type { Incident, IncidentStore } from './store.ts'
import type { Tracked } from './track.ts'

export type OwnerAnswers = {
  /** A person acknowledges the incident, which ends its reminders. Returns false if it is over already. */
  dismiss(id: number, by: string): boolean
  /** A person says that the guest or node of the incident is meant to be off. Returns false for others. */
  acceptOff(id: number, by: string): boolean
  /** Tells whether somebody is known to have shut down a guest, or the node that a machine is on. */
  isTurnedOff(machine: string): boolean
  /** A person says that its object was removed on purpose. Returns false while Jarvis still sees that. */
  acceptRemoval(id: number, by: string, said?: string): boolean
  /**
   * Somebody says that an application is broken, or still is. Returns its incident, which stays open until
   * `reportWorking`. A new report that gets no incident is not kept.
   */
  reportBroken(site: SiteId, report: Omit<BrokenReport, 'at'>): Incident | undefined
  /** Returns the incident, which stays open if a part is seen to fail. Undefined if nobody has reported the application. */
  reportWorking(application: string, by: string): Incident | undefined
  /** The open incident of an application that is reported as broken. */
  findReported(application: string): Incident | undefined
  /** Adds a line to the timeline. */
  note(id: number, text: string, by: string): void
}

type Options = {
  db: Db
  clock: Pick<Clock, 'now'>
  bus: Pick<Bus<Events>, 'emit'>
  store: IncidentStore
  recorder: Recorder
  watches: readonly SiteWatch[]
  watchOf(object: string): SiteWatch | undefined
  checkSite(watch: SiteWatch): void
  listPresent(): readonly Tracked[]
}

export const createOwnerAnswers = (options: Options): OwnerAnswers => {
  const { db, clock, bus, store, recorder, watches, watchOf, checkSite, listPresent } = options
  const { active, reload } = recorder

  const findReported: OwnerAnswers['findReported'] = (application) => {
    const isReport = (problem: Problem): boolean =>
      problem.kind === 'application.broken' && identityOf(problem).detail === application
    const entry = listPresent().find(
      ({ problem }) => isReport(problem) || problem.parts?.some((one) => isReport(one.problem)),
    )
    return entry && active().get(entry.problem.id)
  }
  const note: OwnerAnswers['note'] = (id, text, by) =>
    void store.log(id, { at: clock.now(), what: 'note', text, who: by })

  const acceptRemoval: OwnerAnswers['acceptRemoval'] = (
    id,
    by,
    said = 'it was removed on purpose',
  ) => {
    const incident = store.find(id)
    const watch = incident && watchOf(incident.object)
    if (!incident || !watch || !(mayBeRemoved(incident) || isAboutData(incident))) return false
    const { object, detail = '' } = identityOf({ ...incident, id: incident.problem })
    if (incident.kind === 'pool.missing') watch.pools.forget(parseKey(object).ref, detail)
    if (incident.kind === 'storage.disk-lost') watch.ownDisks.forget(parseKey(object).ref)
    if (incident.kind === 'application.broken') watch.reports.set(detail, undefined)
    if (isAboutData(incident)) watch.diagnosis?.changes?.surveyor?.data.accept(object, detail)
    const gone = [...active().values()].filter((one) => goesWith(one, incident))
    // Nothing has recovered, so nobody is told that it is resolved.
    recorder.endAll((one) => gone.includes(one), {
      is: 'moot',
      why: `${by} said that ${said}`,
    })
    for (const { problem } of gone) watch.tracked.delete(problem)
    checkSite(watch)
    return true
  }

  return {
    dismiss(id, by) {
      const incident = store.find(id)
      if (!incident || incident.endedAt !== undefined) return false
      // No reading would end it, and the next outage of its service would join it unheard.
      if (isAboutData(incident)) return acceptRemoval(id, by, 'the data is as it should be')
      db.tx(() => {
        store.acknowledge(id, clock.now())
        store.log(id, { at: clock.now(), what: 'state', text: 'dismissed', who: by })
      })
      reload(id)
      bus.emit('incident.changed', { incident: id, target: incident.object, text: 'dismissed' })
      return true
    },
    acceptOff(id, by) {
      const object = store.find(id)?.object ?? ''
      const watch = watchOf(object)
      const { kind, ref } = parseKey(splitKey(object).key)
      const isOffNode =
        kind === 'node' &&
        watch?.snapshot().nodes.some(({ name, reach }) => name === ref && reach === 'offline')
      const isOffGuest = kind === 'guest' && watch?.ends.all().has(Number(ref))
      if (!watch || !(isOffNode || isOffGuest)) return false
      const phrase = [['leave', 'it off']] as const
      store.logAction(id, clock.now(), by, { name: 'Leave it off', phrase, outcome: 'done' })
      recorder.credit(id, {
        is: 'action',
        who: by,
        actions: ['Leave it off'],
        phrase,
      })
      if (isOffNode) watch.keepNodeOff?.(ref)
      else watch.ends.accept(Number(ref), by)
      // Nothing is left to watch, so it ends at once.
      for (const down of [...GUEST_DOWN, 'node.lost']) watch.tracked.delete(`${down} ${object}`)
      checkSite(watch)
      return true
    },
    isTurnedOff(object) {
      const watch = watchOf(object)
      const snapshot = watch?.snapshot()
      const machine = snapshot && findMachine(snapshot, splitKey(object).key)
      return watch !== undefined && machine !== undefined && isTurnedOff(watch, machine)
    },
    acceptRemoval,
    reportBroken(site, { stillBrokenAfter, ...report }) {
      const watch = watches.find(({ id }) => id === site)!
      const known = watch.reports.find(report.application)
      const open = findReported(report.application)
      if (!known) watch.reports.set(report.application, { ...report, at: clock.now() })
      else if (open && stillBrokenAfter && stillBrokenAfter !== known.stillBrokenAfter) {
        watch.reports.set(report.application, { ...known, stillBrokenAfter })
        note(open.id, 'It is still broken.', report.by)
        store.setState(open.id, 'open')
        reload(open.id)
      }
      checkSite(watch)
      const incident = findReported(report.application)
      if (!incident && !known) watch.reports.set(report.application, undefined)
      if (incident?.state === 'dismissed') {
        store.acknowledge(incident.id, undefined)
        note(incident.id, 'It was reported again.', report.by)
        reload(incident.id)
      }
      return findReported(report.application)
    },
    reportWorking(application, by) {
      const open = findReported(application)
      const watch = watches.find(({ reports }) => reports.find(application))
      if (!watch) return undefined
      watch.reports.set(application, undefined)
      if (open) note(open.id, 'It works again.', by)
      // The answer to the question after a step leaves the credit to that step.
      const isAnswer = open && watch.tracked.get(open.problem)?.problem.step?.isQuestion
      if (open?.kind === 'application.broken' && !isAnswer) {
        const phrase = [['confirm', 'that it works again']] as const
        recorder.credit(open.id, { is: 'action', who: by, actions: ['It works again'], phrase })
      }
      checkSite(watch)
      return open
    },
    findReported,
    note,
  }
}
