/** Finds the application of a container from the community scripts, with its version and the newest one. */

import { isWithin } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import { harmless } from '../../../base/sanitize.ts'
import { runOn } from '../../../cluster/machine.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { causeIn } from '../../steps/detached.ts'
import type { JobSite } from '../../steps/types.ts'
import { linesAfter } from '../images/projects.ts'
import type { Package } from '../packages.ts'
import { type Advisories, type Advisory, describeAdvisory, parseAdvisories } from './advisories.ts'
import { describeStrange, findWrongSystem } from './obstacles.ts'
import { ADVISORIES, NO_UPDATER, UPDATER, VERSIONS } from './scripts.ts'
import { parseUpdater, type Updater, versionIn } from './updater.ts'

export type UpdatableApplication = Updater & {
  url: string
  version?: string | undefined
  latest?: string | undefined
  /** When the guest last asked the internet (ms), and what went wrong there, as a sentence. */
  askedAt?: number | undefined
  fault?: string | undefined
  /** The script of the engine that `/usr/bin/update` runs first. */
  helper?: string | undefined
  /** Why Jarvis cannot run the updater in this guest, as sentences. */
  obstacle?: string | undefined
} & Partial<Advisories>

/** `waiting` has the application if both versions are known and differ, and its updater can run. */
export type ApplicationLook = {
  application?: UpdatableApplication | undefined
  waiting: Package[]
  /** Of the guest, such as `debian 12`. */
  system?: string | undefined
}

const unreadable = ({ vmid }: GuestRef, stderr: string): AppError =>
  new AppError('unreachable', `Jarvis cannot read the application of ${vmid}: ${causeIn(stderr)}`)

/** `error`: the first that the updater has printed in that run. `candidate`: the version that apt would install. */
export const readVersions = async (
  site: JobSite,
  ref: GuestRef,
  key: string,
  { releases = '', run = '' } = {},
) => {
  const { stdout, stderr } = await runOn(site.ssh, ref, {
    script: VERSIONS,
    args: [key, releases, run],
  })
  if (!stdout.endsWith('end\n')) throw unreadable(ref, stderr)
  const first = (word: string) => linesAfter(stdout, word).map(versionIn).find(Boolean)
  const error = harmless(linesAfter(stdout, 'error')[0], 300).replace(/[.!]$/, '')
  const hasFailed = linesAfter(stdout, 'failed').length > 0
  const [version, latest, candidate] = ['version', 'latest', 'candidate'].map(first)
  return { version, latest, candidate, error, hasFailed, stderr }
}

export const asPackage = ({ name, version, latest }: UpdatableApplication): Package => ({
  name,
  from: version,
  to: latest,
})

export const lookOf = (application: UpdatableApplication, system?: string): ApplicationLook => {
  const { version, latest, obstacle } = application
  const isWaiting = version && latest && version !== latest && !obstacle
  return { application, waiting: isWaiting ? [asPackage(application)] : [], system }
}

/** The guest asks the internet unless `last` has done so within `freshMs`. Undefined: it never does. */
export const readApplication = async (
  site: JobSite,
  ref: GuestRef,
  last: UpdatableApplication | undefined,
  freshMs: number | undefined,
  earlierAdvisories: readonly Advisory[] = [],
): Promise<ApplicationLook> => {
  const now = site.clock.now()
  const asks = freshMs !== undefined && !isWithin(last?.askedAt ?? 0, freshMs, now)
  const { code, stdout, stderr } = await runOn(site.ssh, ref, {
    script: UPDATER,
    args: asks ? ['fetch'] : [],
  })
  const system = /^system (.*)/.exec(stdout)?.[1]?.trim().slice(0, 40)
  if (code === NO_UPDATER) return { waiting: [], system }
  const strange = /^(?:system .*\n)?strange (.*)/.exec(stdout)?.[1]
  if (strange !== undefined)
    return lookOf(
      { name: 'The application', key: '', url: '', obstacle: describeStrange(strange) },
      system,
    )
  const [, facts = '', url, script = ''] =
    /^((?:\w+ [^\n]*\n){0,3})(https:\/\/[\w./-]{1,200})\n(.*)$/s.exec(stdout) ?? []
  if (!url) throw unreadable(ref, stderr)
  const [accepted, helper] = ['accepted', 'helper'].map(
    (word) => linesAfter(facts, word)[0]?.trim() || undefined,
  )
  const known =
    !script && last?.url === url ? last : parseUpdater(url, script, system?.startsWith('alpine'))
  const obstacle = known.refusal ?? findWrongSystem(known.system, { system, accepted })
  const application: UpdatableApplication = { ...known, url, helper, obstacle }
  const releases = script ? releasesOf(application) : ''
  const read = await readVersions(site, ref, application.key, { releases })
  application.version = read.version
  if (asks) {
    application.askedAt = now
    application.latest = script ? (application.pinned ?? read.latest) : undefined
    if (!script) application.fault = `The guest cannot download its updater (${causeIn(stderr)}).`
    else if (releases && !read.latest)
      application.fault = `${nameSource(application)} did not name its latest release (${causeIn(read.stderr)}).`
  }
  if (script) {
    const asked = await runOn(site.ssh, ref, {
      script: ADVISORIES,
      args: [application.name.replaceAll(' ', '')],
    })
    Object.assign(application, parseAdvisories(asked.stdout, read.version, earlierAdvisories))
  }
  const blocking = application.advisories?.find(({ isBlocking }) => isBlocking)
  if (blocking) application.obstacle ??= `${describeAdvisory(blocking)}.`
  if (application.usesApt) application.latest = read.candidate
  return lookOf(application, system)
}

const releasesOf = ({ repository, usesNpm, releases = '' }: Updater): string => {
  if (usesNpm) return 'npm'
  return repository ? `https://api.github.com/repos/${repository}/releases/latest` : releases
}

const nameSource = ({ repository, usesNpm }: Updater): string => {
  if (usesNpm) return 'The npm registry'
  return repository ? 'GitHub' : 'Codeberg'
}
