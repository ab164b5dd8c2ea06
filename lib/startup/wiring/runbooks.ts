import { join } from 'node:path'
import { createInvestigations } from '../../assistant/investigations/investigations.ts'
import { createKnownFixes } from '../../assistant/investigations/known-fixes.ts'
import { createRemoteServers } from '../../assistant/investigations/remote-servers.ts'
import { readFileConsent } from '../../assistant/llm/file-consent.ts'
import { switchedOff } from '../../assistant/runbooks/names.ts'
import { createOwnRunbooks } from '../../assistant/runbooks/own-runbooks.ts'
import { createRunbooks } from '../../assistant/runbooks/runbooks.ts'
import type { OnStop } from '../../base/cleanup.ts'
import { isWithin, minutes } from '../../base/clock.ts'
import { splitKey } from '../../base/sites.ts'
import { machineOf } from '../../cluster/checks/define.ts'
import { isMachineKey } from '../../cluster/state/machines.ts'
import { addCrashEvidence } from '../../incidents/problems/subjects/nodes.ts'
import { findChoice } from '../../safety/repair-choices.ts'
import { guestFactsOf } from './guest-facts.ts'
import { warnOfNames } from './names.ts'
import { readAgain } from './read-again.ts'
import type { Needs } from './services.ts'

type ForRunbooks = Needs<'checks' | 'backupServers' | 'presence' | 'probations' | 'clusterJobs'> &
  Needs<'config' | 'db' | 'clock' | 'log' | 'bus' | 'sites' | 'macOf'> &
  Needs<'incidents' | 'stop' | 'safety' | 'llm' | 'jobs' | 'tools' | 'records'>

/** The first alert of an outage leaves within this time. */
const FIRST_ALERT_MS = minutes(2)

/** The first alert must not announce a restart that somebody's work is going to put off. */
const askWhoWorks = ({ checks, presence, clock }: ForRunbooks): void => {
  for (const { check, status, since } of checks.list())
    if (machineOf(check) && status === 'down' && isWithin(since, FIRST_ALERT_MS, clock.now()))
      void presence.read(machineOf(check)!)
}

/** Runbooks, built in and from the data folder, and investigations; bound by level and STOP. */
export const openRepairs = (services: ForRunbooks, onStop: OnStop) => {
  const { config, sites, safety, stop, clock, log, bus, incidents, llm, jobs, tools } = services
  const { off, investigationsPerDay } = config.repairs
  const isStopped = () => stop.state().pressed
  const bound = { clock, bus, incidents, jobs, tools, level: safety.level, isStopped }
  const runbooks = createRunbooks({
    ...bound,
    log,
    timeZone: config.timeZone,
    level: () => safety.settings.get().level,
    choiceOf: (name) => findChoice(safety.settings.get().repairs, name),
    fixesWhenAway: () => safety.settings.get().fixesWhenAway,
    db: services.db,
    isBreakerTripped: () => safety.limits.breaker() !== undefined,
    approvals: safety.approvals,
    snapshot: (id) => (sites.find(id) ?? sites.home).cluster.snapshot(),
    nodeOf: (id, vmid) => sites.find(id)?.cluster.guest(vmid)?.node,
    isCleaningUp: (id, vmid) => sites.find(id)?.cluster.isCleaningUp(vmid) ?? false,
    siteOf: services.clusterJobs.siteOf,
    refresh: async (id) => sites.find(id)?.cluster.refresh(),
    readAgain: (incident) => readAgain(services, incident),
    canOperate: (id) => sites.find(id)?.proxmox.tokenId('operate') !== undefined,
    macOf: services.macOf,
    presence: services.presence,
    guestFacts: guestFactsOf(services),
    surveyOf(object) {
      const { site, key } = splitKey(object)
      return isMachineKey(key) ? sites.find(site)?.changes.surveyOf(key) : undefined
    },
    applicationsOf(object) {
      const { site, key } = splitKey(object)
      return isMachineKey(key) ? services.clusterJobs.siteOf(site).applicationsOf(key) : undefined
    },
    // Nothing is installed on a node without the consent of its owner.
    off: config.repairs.crashEvidence ? off : [...off, addCrashEvidence.name],
    own: createOwnRunbooks(join(config.data, 'runbooks')),
  })
  onStop(() => runbooks.close())
  onStop(bus.on('checks.changed', () => askWhoWorks(services)))
  warnOfNames(services, runbooks.own, onStop)
  const perDay = switchedOff(off, runbooks.own()).includes('all') ? 0 : investigationsPerDay
  const investigations = createInvestigations({
    ...bound,
    llm,
    safety,
    sites,
    siteOf: services.clusterJobs.siteOf,
    presence: services.presence,
    knownFixes: createKnownFixes(services.db),
    remoteServers: createRemoteServers(services.db),
    runbooks,
    perDay,
    fileConsent: () => readFileConsent(services),
  })
  onStop(() => investigations.close())
  return { runbooks, investigations }
}
