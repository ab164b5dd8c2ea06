/** Surveys a guest when its look shows a difference, and notes when a service has proved its state. */

import { type Clock, isWithin, minutes, seconds } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { keyOf } from '../../base/keys.ts'
import type { Log } from '../../base/log.ts'
import { isBelow } from '../../base/sanitize.ts'
import { keyIn, type SiteId } from '../../base/sites.ts'
import type { Inside } from '../../cluster/inside/types.ts'
import { runOn } from '../../cluster/machine.ts'
import type { GuestRef } from '../../proxmox/guests.ts'
import type { Vmid } from '../../proxmox/types.ts'
import type { Ssh } from '../../ssh/ssh.ts'
import type { FileCopies } from '../copies.ts'
import type { ChangeStore } from '../store.ts'
import type { Change, Span } from '../types.ts'
import { compareSurveys, isFileOf } from './compare.ts'
import { listMentions } from './named-files.ts'
import { listPasswords, maskPasswords } from './passwords.ts'
import { listRoots, type Surveying, takeSurvey, toArguments } from './survey.ts'
import type { OwnPaths, Rejection, ServiceState, Survey } from './types.ts'

/** `isOutdated`: the service has started again, and that start is not judged yet. */
type Rejecting = { name: string; rejection: Rejection; loadedAt: number; isOutdated: boolean }

export type Surveyor = {
  listRejecting(vmid: Vmid): readonly Rejecting[]
  /** Tells whether a service that rejected a file has started again, and is too young to be judged at `at`. */
  awaitsProof(vmid: Vmid, at: number): boolean
  /** The arguments with which a look takes the digest of the files. */
  listRoots(vmid: Vmid): string[]
  /** Never rejects. */
  follow(guest: GuestRef, inside: Inside): Promise<void>
  /** Masks the passwords of the copied files in the logs of a look. */
  maskLogs(vmid: Vmid, inside: Inside): void
  mask(vmid: Vmid, text: string): string
  forget(vmid: Vmid): void
}

/** Judges the last start of a service that runs. `now` is in ms. */
export type FindRejection = (start: {
  service: ServiceState
  survey: Survey
  changes: readonly Change[]
  copies: FileCopies
  run: Surveying['run']
  now: number
}) => Promise<Rejection | undefined>

export type SurveyorOptions = {
  findRejection: FindRejection
  site: SiteId
  clock: Pick<Clock, 'now'>
  log: Pick<Log, 'debug'>
  ssh: Pick<Ssh, 'exec'>
  store: ChangeStore
  copies: FileCopies
  /** Reads and stores the package log of a guest, and returns its runs. */
  readPackages(vmid: Vmid): Promise<readonly Span[]>
}

/** A service has proved its files once it has worked for this long after loading them. */
const PROVES_MS = minutes(3)
const LIMIT_MS = seconds(20)
const MOST_BYTES = 1_500_000
const MOST_SERVICES = 50
/** A service in a crash loop has a new run at each look, and a slow guest would fail each survey. */
const REST_MS = minutes(2)

/** The files of a guest would take too much memory, so only this part of its survey stays there. */
type Followed = Pick<Survey, 'digest' | 'runs'> & {
  roots: string[]
  hasUnproved: boolean
  rejecting: Rejecting[]
  sameAt: number
  restsSince?: number
  hasFailed?: boolean
  passwords?: string[]
}

/** Tells whether the last start still has to be judged. Its time varies by seconds between surveys. */
const isUnproved = ({ loadedAt = 0, provedAt = 0, rejection }: ServiceState): boolean =>
  loadedAt > (rejection ? rejection.foundAt - minutes(1) : provedAt + seconds(5))

const listRejecting = (services: readonly ServiceState[]): Rejecting[] =>
  services.flatMap((one) => {
    const { name, rejection, loadedAt = 0 } = one
    return rejection ? { name, rejection, loadedAt, isOutdated: isUnproved(one) } : []
  })

const describeRuns = (starts: readonly string[], inside: Inside): string => {
  const { containers = [], servers = [], examined } = inside
  return [
    ...starts,
    ...servers.map(({ name }) => name).sort(),
    ...containers.map(({ id, isYoung }) => `${id?.slice(0, 12)}${isYoung ? '+' : ''}`),
    examined ? 'failing' : '',
    ...listMentions(inside).map(({ path }) => path),
  ].join()
}

const isWorking = ({ name }: ServiceState, { servers, examined }: Inside): boolean =>
  servers?.some((one) => one.name === name && !one.goneAt) === true &&
  !examined?.services.some((one) => one.name === name)

const isFollowedIn = (survey: Survey | undefined, own: OwnPaths, path: string): boolean =>
  survey !== undefined &&
  isFileOf({ roots: listRoots(survey.services, own) }, path) &&
  !own.excluded.some((one) => isBelow(path, one)) &&
  !survey.services.some((one) => one.isCut && isFileOf(one, path))

export const createSurveyor = (options: SurveyorOptions): Surveyor => {
  const { clock, ssh, store, copies, findRejection } = options
  const followed = new Map<Vmid, Followed>()
  const toObject = (vmid: Vmid): string => keyIn(options.site, keyOf('guest', vmid))
  /** The consent to copies and the paths of the owner lead to a survey too. */
  const extendDigest = (vmid: Vmid, digest = ''): string =>
    JSON.stringify([digest, copies.isOn(), store.ownPathsOf(toObject(vmid))])

  const remember = (vmid: Vmid, survey: Survey | undefined): Followed => {
    const { digest = '', runs = '', at = 0, services = [] } = survey ?? {}
    const roots = survey ? toArguments(services, survey.own) : []
    followed.set(vmid, {
      digest,
      runs,
      roots,
      hasUnproved: services.some(isUnproved),
      rejecting: listRejecting(services),
      sameAt: at,
    })
    return followed.get(vmid)!
  }
  const recall = (vmid: Vmid): Followed =>
    followed.get(vmid) ?? remember(vmid, store.surveyOf(toObject(vmid)))

  const runIn =
    (guest: GuestRef) =>
    async (script: string, args: readonly string[]): Promise<string> => {
      const { stdout } = await runOn(ssh, guest, {
        script,
        args,
        timeoutMs: LIMIT_MS,
        maxBytes: MOST_BYTES,
      })
      if (!/(?:^|\n)end\n$/.test(stdout)) throw new Error('a script has not ended')
      return stdout
    }

  const survey = async (guest: GuestRef, inside: Inside): Promise<void> => {
    const { vmid } = guest
    const [before, own] = [store.surveyOf(toObject(vmid)), store.ownPathsOf(toObject(vmid))]
    const asked = (inside.servers ?? []).slice(0, MOST_SERVICES)
    const { services, listed, digest, named } = await takeSurvey(asked, listMentions(inside), {
      run: runIn(guest),
      now: () => clock.now(),
      copies,
      own,
      before,
    })
    const now: Survey = {
      at: clock.now(),
      digest: extendDigest(vmid, digest[0]),
      runs: describeRuns(digest.slice(1), inside),
      own,
      services,
      files: Object.fromEntries([...listed].map(([path, { file }]) => [path, file])),
    }
    // What came before the first sight of a service that works is no suspect.
    for (const service of services.filter((one) => isWorking(one, inside)))
      service.provedAt ??= service.loadedAt
    const changes = compareSurveys({
      before,
      now,
      listed,
      named,
      since: recall(vmid).sameAt,
      packageRuns: await options.readPackages(vmid),
      wasFollowed: (path) => isFollowedIn(before, before?.own ?? own, path),
      isFollowed: (path) => isFollowedIn(now, own, path),
    })
    store.saveSurvey(toObject(vmid), now, changes)
    const state = remember(vmid, now)
    if (inside.examined) state.restsSince = now.at
  }

  const prove = async (guest: GuestRef, inside: Inside): Promise<void> => {
    const { vmid } = guest
    const known = store.surveyOf(toObject(vmid))
    const due = (known?.services ?? [])
      .filter((one) => isUnproved(one) && isWorking(one, inside))
      .filter(({ loadedAt = 0 }) => inside.at - loadedAt >= PROVES_MS)
    if (!known || due.length === 0) return
    const changes = store.of(toObject(vmid))
    const run = runIn(guest)
    for (const service of due) {
      const now = clock.now()
      service.rejection = await findRejection({ service, survey: known, changes, copies, run, now })
      if (!service.rejection) service.provedAt = service.loadedAt
    }
    store.saveSurvey(toObject(vmid), known, [])
    recall(vmid).hasUnproved = known.services.some(isUnproved)
    recall(vmid).rejecting = listRejecting(known.services)
  }

  const follow = async (guest: GuestRef, inside: Inside): Promise<void> => {
    const state = recall(guest.vmid)
    const [digest, ...starts] = inside.fileDigest ?? []
    const hasSameFiles = extendDigest(guest.vmid, digest) === state.digest
    if (hasSameFiles && describeRuns(starts, inside) === state.runs) state.sameAt = inside.at
    else if (
      (hasSameFiles || state.hasFailed) &&
      isWithin(state.restsSince ?? 0, REST_MS, clock.now())
    )
      return
    else await survey(guest, inside)
    if (recall(guest.vmid).hasUnproved) await prove(guest, inside)
  }

  /** A typo may have hit the name of a password, so former versions count too. */
  const readPasswords = (vmid: Vmid): string[] => {
    const present = Object.entries(store.surveyOf(toObject(vmid))?.files ?? {})
    const former = store
      .of(toObject(vmid))
      .flatMap((one) => (one.kind === 'files' ? one.items : []))
    const paths = new Map(present.map(([path, { id }]) => [id, path]))
    for (const { path, before } of former) paths.set(before?.id, path)
    return [...paths].flatMap(([id, path]) =>
      listPasswords(path, copies.read(id)?.toString() ?? ''),
    )
  }

  const mask = (vmid: Vmid, text: string): string => {
    const state = recall(vmid)
    state.passwords ??= readPasswords(vmid)
    return maskPasswords(text, state.passwords)
  }

  return {
    mask,
    maskLogs(vmid, { examined }) {
      for (const line of examined?.services.flatMap(({ log }) => log) ?? [])
        line.text = mask(vmid, line.text)
    },
    listRejecting: (vmid) => recall(vmid).rejecting,
    awaitsProof: (vmid, at) =>
      recall(vmid).rejecting.some(({ loadedAt }) => at - loadedAt < PROVES_MS),
    listRoots: (vmid) => recall(vmid).roots,
    follow: (guest, inside) =>
      follow(guest, inside).catch((error: unknown) => {
        Object.assign(followed.get(guest.vmid) ?? {}, { hasFailed: true, restsSince: clock.now() })
        options.log.debug('changes: a guest was not surveyed', {
          vmid: guest.vmid,
          reason: messageOf(error),
        })
      }),
    forget: (vmid) => void followed.delete(vmid),
  }
}
