/** Gives tools what the pages show, in the text that `curl` gets. */

import { readFileConsent } from '../../lib/assistant/llm/file-consent.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { mayReadLogs } from '../../lib/base/mask/log-access.ts'
import type { Requester } from '../../lib/base/requester.ts'
import { disarmed, nameOf } from '../../lib/base/sanitize.ts'
import { refIn, splitKey } from '../../lib/base/sites.ts'
import { readNewError } from '../../lib/jobs/trials/new-error.ts'
import type { ReadResult } from '../../lib/tools/define-tool.ts'
import type { Pages } from '../../lib/tools/pages/pages.ts'
import { MAX_LOG_BYTES, withPlainSpaces } from '../../lib/tools/text-table.ts'
import { describeScript } from '../../lib/tools/trials/script-result.ts'
import { guestBackupsJson, guestBackupsText } from '../../views/backups/guest.ts'
import { insideBlocks, insideJson } from '../../views/cluster/guest-inside.ts'
import { changeLines, changesJson } from '../../views/incidents/changes.ts'
import { jobJson, jobText } from '../../views/jobs/job.ts'
import { jobsText } from '../../views/jobs/jobs.ts'
import { reportText } from '../../views/report/daily.ts'
import { describeEntry, entriesOf } from '../../views/updates/entries.ts'
import { probationLines } from '../../views/updates/probations.ts'
import { scheduleLines } from '../../views/updates/schedule.ts'
import { buildGuestBackups } from '../backups/backups.ts'
import { insideOf } from '../cluster/guest-inside-data.ts'
import type { RouteServices } from '../context.ts'
import { guestIn, nodeIn } from '../http/find-or-404.ts'
import { announceWork, readWork } from '../incidents/announce-work.ts'
import { hasWayBack } from '../incidents/changes.ts'
import { findJob, jobsOf, logOf, viewOf } from '../jobs/jobs.ts'
import { reportNow } from '../report/report.ts'
import { countUpdates, updatesIn } from '../updates/waiting.ts'
import { readIncident } from './incident.ts'
import { createRepairs } from './repair.ts'

const MOST_JOBS = 15

const asResult = (lines: readonly string[], data: ReadResult['data'] = {}): ReadResult => {
  const text = withPlainSpaces(disarmed(lines.join('\n'))).trim()
  const left = text.length - MAX_LOG_BYTES
  const cut = `${text.slice(0, MAX_LOG_BYTES)}\n… ${left} more characters are on the page.`
  return { text: left > 0 ? cut : text, data }
}

/** The output of a script can hold any file, so a paid model needs the consent to files. */
const mayGetFiles = (app: RouteServices, { via }: Requester): boolean =>
  via === undefined || readFileConsent(app)?.isGiven !== false

export const createPages = (app: RouteServices): Pages => ({
  ...createRepairs(app),
  modelFixes: app.investigations.fixes,
  readIncident: (id, reader) => readIncident(app, id, reader),
  readWork: (site, vmid) => readWork(app, refIn(site, vmid)).announced,
  announceWork: (site, vmid, ms, by) => announceWork(app, refIn(site, vmid), ms, by),
  async readUpdates(site, vmid, { caller }) {
    if (vmid !== undefined) guestIn(app.cluster.snapshot(), refIn(site, vmid))
    await countUpdates(app, caller)
    const all = updatesIn(app).find((one) => one.site === site)
    if (!all) return asResult(['Jarvis knows no cluster.'])
    const isMeant = (row: { vmid: number }): boolean => vmid === undefined || row.vmid === vmid
    const guests = all.guests.filter(isMeant)
    const now = app.clock.now()
    const entries = entriesOf({ ...all, guests, nodes: vmid ? [] : all.nodes }, now)
    const lines = entries.map((entry) => `- ${describeEntry(entry, site, now)}`)
    if (lines.length === 0) lines.push('Nothing waits in what is running.')
    lines.push(...probationLines(all.probations.filter(isMeant), now))
    return asResult([...lines, ...scheduleLines(all.schedule)])
  },
  async readBackups(site, vmid, { caller }) {
    const page = await buildGuestBackups(app, refIn(site, vmid), caller.scope)
    const text = guestBackupsText(page)
    const volids = page.backups.value?.found.map(({ volid }) => volid) ?? []
    const shortened = volids.filter((volid) => !text.includes(volid))
    return asResult([text, ...shortened], guestBackupsJson(page))
  },
  async readInside(site, vmid, { caller }) {
    const view = await insideOf(app, guestIn(app.cluster.snapshot(), refIn(site, vmid)), caller)
    const blocks = insideBlocks(view)
    const changes = app.sites.of(site).changes.of(keyOf('guest', vmid))
    const moment = { now: app.clock.now(), timeZone: app.config.timeZone }
    if (blocks.length === 0) blocks.push('Jarvis has not looked into this guest.')
    return asResult([...blocks, ...changeLines({ changes }, moment)], { inside: insideJson(view) })
  },
  readChanges(site, of) {
    const snapshot = app.cluster.snapshot()
    const ref = refIn(site, of)
    const { name } = typeof of === 'number' ? guestIn(snapshot, ref) : nodeIn(snapshot, ref)
    const object = typeof of === 'number' ? keyOf('guest', of) : splitKey(keyOf('node', name)).key
    const known = app.sites.of(site).changes
    const changes = known.of(object).map((change) => ({
      ...change,
      canRevert: typeof of === 'number' && hasWayBack(known, of, change),
    }))
    const list = { changes }
    const lines = changeLines(list, { now: app.clock.now(), timeZone: app.config.timeZone })
    const none = `No change of the settings, packages or files of ${nameOf(name)} is recorded.`
    return asResult(lines.length > 0 ? lines : [none], { changes: changesJson(list) })
  },
  readJobs(id, { caller }) {
    if (id === undefined) {
      const page = jobsOf(app)
      return asResult([jobsText({ ...page, jobs: page.jobs.slice(0, MOST_JOBS) })])
    }
    const job = findJob(app, String(id))
    const view = viewOf(app, job)
    const end = logOf(app, job, undefined, caller).log.slice(-MAX_LOG_BYTES / 2)
    const logged = mayReadLogs(caller) ? readNewError(app.jobs, id) : []
    const errors = logged.map((line) => `With this change, the service logged: ${line}`)
    const script =
      caller.scope === 'admin' ? describeScript(app.jobs, job, mayGetFiles(app, caller)) : []
    return asResult([jobText(view), ...errors, ...script, end], jobJson(view))
  },
  readReport: () => asResult([reportText(reportNow(app))]),
})
