/** Relates the files that differ from the baseline to a failing service, and joins them with its recorded changes. Pure. */

import { basename } from 'node:path'
import { minutes } from '../../../base/clock.ts'
import { isBelow } from '../../../base/sanitize.ts'
import { isCutInDoubt } from '../../../cluster/changes/baseline/backups.ts'
import { splitPath } from '../../../cluster/changes/baseline/containers.ts'
import {
  ACCOUNT_FILES,
  type FileDifference,
  HOST_NAME_FILE,
  type StateDifference,
} from '../../../cluster/changes/baseline/types.ts'
import { isCodeName } from '../../../cluster/changes/programs/listing.ts'
import { isFileOf } from '../../../cluster/changes/services/compare.ts'
import { isCleared, type OpenChange, ROUNDING_MS, type SuspectInquiry } from './inquiry.ts'
import { isDeniedTo } from './naming.ts'
import { MOST_TOGETHER, mayBeClosedOnPurpose } from './together.ts'

/** `log` has what the service has logged since it last worked. It is only searched, and never shown. */
export type DifferenceInquiry = SuspectInquiry & {
  differences: readonly FileDifference[]
  state?: readonly StateDifference[] | undefined
  /** The suspects of the other services in this machine that belong to the outage. */
  ofOthers?: readonly OpenChange[] | undefined
  log: string
  failsInside: boolean
  /** It has read something that it calls damaged, so it has got that far without what is deleted. */
  hasReadItsData?: boolean
  isInBackup?(one: FileDifference): boolean
  isInData?(one: FileDifference): boolean
  /** Tells whether it lies where a database server of the service keeps its data. */
  isInStore?(one: FileDifference): boolean
}

/** An updater replaces and moves files for about this long around the time that its version gets. */
const UPDATES_MS = minutes(10)
/** No package may need these files (Debian Policy 12.3). */
const DOCUMENTS = '/usr/share/doc'
const OF_DOCKER = /^(?:docker|containerd|runc)/

const hasSource = (one: FileDifference, { isInBackup }: DifferenceInquiry): boolean =>
  one.lacking === 0 || isInBackup?.(one) === true

/** A loader names a library by its link, such as libz.so.1 for libz.so.1.3, and Python a module with dots. */
const isMeant = (word: string, { path: whole, how }: FileDifference): boolean => {
  const { path } = splitPath(whole)
  if (word.startsWith('/') && (isBelow(word, path) || isBelow(`/usr${word}`, path))) return true
  const [name, own] = [basename(word), basename(path)]
  const isFileName = /\w[.]\w/.test(name) && (!word.startsWith('/') || name.includes('.so'))
  if (isFileName && (own === name || (name.includes('.so') && own.startsWith(`${name}.`))))
    return true
  const module = `/${word.replaceAll('.', '/')}`
  return how !== 'closed' && word.includes('.') && path.replace(/\.\w+$/, '').endsWith(module)
}

/** An application deletes and rewrites its data all the time, so only a move or a closing in a volume can be damage. */
const isHiddenInVolume = (
  { how, path, isClosed }: FileDifference,
  { service }: DifferenceInquiry,
): boolean =>
  (how === 'moved' || how === 'closed' || isClosed === true) &&
  (service.volumes ?? []).some((one) => isBelow(path, one))

/** Users rename their own folders in a volume, but neither a volume itself nor a part of a database. */
const mayBeRenamedByUser = (one: FileDifference, inquiry: DifferenceInquiry): boolean =>
  one.how === 'moved' &&
  isHiddenInVolume(one, inquiry) &&
  !inquiry.service.volumes?.some((volume) => isBelow(volume, one.path)) &&
  !inquiry.isInStore?.(one)

/** A container knows a volume by another path, so only the end of the path can be found in its words. */
const sharesSteps = (word: string, { path }: FileDifference): boolean => {
  const steps = word.split('/')
  return steps.some((_, at) => at > 0 && path.endsWith(`/${steps.slice(0, at + 1).join('/')}`))
}

/** Returns the new host name that this file has brought. */
const findHostName = (
  { path }: FileDifference,
  { state }: DifferenceInquiry,
): string | undefined =>
  path === HOST_NAME_FILE
    ? state?.find(({ kind, isNew }) => kind === 'host-name' && isNew)?.text
    : undefined

/** No user has the number of these files any more. The error then names each of them, but not the account. */
const hasOrphanedFiles = ({ state = [], service, survey }: DifferenceInquiry): boolean => {
  const lost = state.flatMap(({ kind, isNew, text }) =>
    kind === 'user' && !isNew ? Number(text.split(' ')[1]) : [],
  )
  return (
    lost.length > 0 &&
    Object.entries(survey.files).some(
      ([path, { uid }]) => lost.includes(uid) && isFileOf(service, path),
    )
  )
}

/** 4: it explains all that the error names. 3: it is what the decisive line is about. 2: that line names it. 1: another new line does. */
const rateNaming = (one: FileDifference, inquiry: DifferenceInquiry): number => {
  const { flaw, error, log } = inquiry
  if (one.path === ACCOUNT_FILES[0] && hasOrphanedFiles(inquiry)) return 4
  const hostName = findHostName(one, inquiry)
  const isInVolume = isHiddenInVolume(one, inquiry)
  const names = (text: string): boolean =>
    (text.match(/[\p{L}\w./@+-]{2,}[\p{L}\w]/gu) ?? []).some(
      (word) =>
        isMeant(word, one) ||
        (isInVolume && sharesSteps(word, one)) ||
        (word === hostName && text === error),
    )
  const subject = flaw?.subject?.replace(/:\d+$/, '') ?? ''
  const isModule = flaw?.kind === 'missing-program' && basename(one.path).split('.')[0] === subject
  if (isModule || (subject && isMeant(subject, one))) return 3
  if (names(error)) return 2
  return hasSource(one, inquiry) && names(log) ? 1 : 0
}

/** A file in a folder of a service may be a setting or data, unless it is code that has been lost. */
const mayBeData = ({ isBeside, how, hasShrunk, path }: FileDifference): boolean =>
  isBeside === true && !(isCodeName(path) && (how === 'deleted' || hasShrunk))

/** A file that was also edited keeps its service out all the same. Its button replaces the content, so it must not be data. */
const keepsOut = (one: FileDifference): boolean =>
  one.how === 'closed' || (one.isClosed === true && !mayBeData(one))

/** Its service may have written it, so it counts only within the program, and if the service cannot make sense of it. */
const isUnreadable = (one: FileDifference, inquiry: DifferenceInquiry): boolean =>
  ['bad-config', 'missing-program', 'other'].includes(inquiry.flaw?.kind ?? '') &&
  Object.keys(inquiry.service.program?.places ?? {}).some((place) => isBelow(one.path, place)) &&
  rateNaming(one, inquiry) > 1

/** Every service reads the accounts, and the running state shows that they have gone with this folder. */
const hasTakenAccounts = (
  { how, path }: FileDifference,
  { state = [] }: DifferenceInquiry,
): boolean =>
  how === 'moved' &&
  isBelow(ACCOUNT_FILES[0]!, path) &&
  state.some(({ kind, isNew }) => kind === 'user' && !isNew)

/** A runtime reads its archives and caches as it reads data, and has the same words for their damage. */
const isChangedCode = (one: FileDifference): boolean =>
  one.how === 'changed' &&
  !mayBeData(one) &&
  Boolean(one.package || one.isCache || one.mustBeCut || isCodeName(one.path))

/** A service that finds its data damaged or is kept out has got that far without a deleted file that it has neither loaded nor named. */
const mayLackCode = ({ flaw }: DifferenceInquiry): boolean =>
  flaw?.kind !== 'damaged-data' && flaw?.kind !== 'denied'

const isUsed = (one: FileDifference, inquiry: DifferenceInquiry): boolean => {
  const { name, kind, packages, libraries, mapped = [], roots, program } = inquiry.service
  // Each upgrade deletes the former file of a library, and the loader names one that it really misses.
  const mayBeUpgraded = one.how === 'deleted' && one.lacking > 0 && /\.so[.\d]*$/.test(one.path)
  if (one.loadedBy.includes(name)) return !mayBeUpgraded || rateNaming(one, inquiry) > 0
  // What an application deletes of its own data looks like any other loss.
  if (!hasSource(one, inquiry) || mayBeUpgraded || mayBeData(one)) return false
  if (mayBeRenamedByUser(one, inquiry)) return false
  if (splitPath(one.path).container || isHiddenInVolume(one, inquiry)) return true
  if (hasTakenAccounts(one, inquiry)) return true
  // A service owns what it writes.
  if (keepsOut(one) && !one.sparesOwner && inquiry.isInData?.(one)) return true
  const needsDocker = kind === 'container' || name === 'docker.service'
  if (needsDocker && [...one.loadedBy, one.package ?? ''].some((word) => OF_DOCKER.test(word)))
    return true
  // Users move folders within the data, but not out of it.
  if (one.movedTo && inquiry.isInData?.(one) && !inquiry.isInData({ ...one, path: one.movedTo }))
    return true
  const isOfPackage = [...packages, ...libraries, ...mapped].includes(one.package ?? '')
  const mayExplain =
    keepsOut(one) ||
    one.how === 'moved' ||
    mayLackCode(inquiry) ||
    (one.how !== 'deleted' && inquiry.flaw?.kind === 'damaged-data')
  if (isOfPackage && mayExplain) return true
  const places = [...roots.map(({ path }) => path), ...Object.keys(program?.places ?? {})]
  return places.some((place) => isBelow(one.path, place) || isBelow(place, one.path))
}

/** Nobody means to lose a file that a package or a kept program needs, or the end of one. */
const isLoss = (one: FileDifference): boolean =>
  one.lacking === 0 &&
  !mayBeData(one) &&
  (one.how === 'deleted' ||
    one.hasShrunk ||
    (one.how === 'changed' && ACCOUNT_FILES.includes(one.path)))

const toChange = (
  group: readonly FileDifference[],
  naming: number,
  isOwn: boolean,
  canRevert = true,
): OpenChange => {
  const { movedTo, at } = group[0]!
  const { path, container } = splitPath(group[0]!.path)
  const how = group.every((one) => one.how === group[0]!.how) ? group[0]!.how : 'changed'
  return {
    kind: 'difference',
    changes: [],
    subject: path,
    difference: {
      how,
      container,
      movedTo: movedTo && splitPath(movedTo).path,
      paths: [...new Set(group.map((one) => one.path))],
    },
    at,
    earliest: Math.min(...group.map((one) => one.at)),
    naming,
    isOwn,
    canRevert,
  }
}

/** With an error that reads like damaged data, only its name or its loading proves that the service has met this code. */
const toDoubted = (
  group: readonly FileDifference[],
  naming: number,
  { flaw, service }: DifferenceInquiry,
): Pick<OpenChange, 'rivalsData'> =>
  flaw?.kind === 'damaged-data' &&
  naming === 0 &&
  group.some(isChangedCode) &&
  !group.some(({ loadedBy }) => loadedBy.includes(service.name))
    ? { rivalsData: true }
    : {}

const isLossOfImage = (one: FileDifference): boolean =>
  splitPath(one.path).container !== undefined && isLoss(one)

/** What has happened in the same way at the same time goes back together, as a certificate with its links. So does all that a container lacks of its image. */
const belongTogether = (first: FileDifference, one: FileDifference): boolean =>
  (isLossOfImage(first) && isLossOfImage(one)) ||
  (first.how === one.how &&
    first.lacking + one.lacking === 0 &&
    Math.abs(first.at - one.at) <= ROUNDING_MS &&
    (one.how !== 'changed' || (isLoss(one) && isLoss(first))))

const groupRelated = (related: readonly FileDifference[], inquiry: DifferenceInquiry) => {
  const rated = related
    .map((one) => ({ one, naming: rateNaming(one, inquiry) }))
    .sort((a, b) => b.naming - a.naming)
  const groups: { all: FileDifference[]; naming: number; staysAlone: boolean }[] = []
  for (const { one, naming } of rated) {
    const staysAlone = one.how === 'closed' && mayBeClosedOnPurpose(one.path, naming)
    const group = groups.find(
      ({ all, ...first }) =>
        !staysAlone &&
        !first.staysAlone &&
        belongTogether(all[0]!, one) &&
        all.length < MOST_TOGETHER,
    )
    if (group) group.all.push(one)
    else groups.push({ all: [one], naming, staysAlone })
  }
  return groups.map(({ all, naming }) => ({
    ...toChange(all, naming, true, hasSource(all[0]!, inquiry)),
    ...toDoubted(all, naming, inquiry),
  }))
}

/** An edit of a file says nothing about the permissions of the folders above it. */
const covers = (
  { path, movedTo = path, how }: FileDifference,
  { kind, subject, how: recorded }: OpenChange,
): boolean =>
  kind === 'files' &&
  (isBelow(subject, path) || isBelow(subject, movedTo)) &&
  (how !== 'closed' || recorded === 'permissions' || subject === path)

/** The record knows each save of a file, so it has the better way back, unless it lacks the content or sees only a part of a folder. */
const givesWay = (recorded: OpenChange, one: FileDifference, inquiry: DifferenceInquiry): boolean =>
  covers(one, recorded) &&
  (recorded.canRevert ? one.lacking === 0 : hasSource(one, inquiry)) &&
  (one.how === 'moved' || (one.how === 'deleted' && one.count > 1) || !recorded.canRevert)

/** The record takes a program whose folder was moved for a removed version. */
const findMovedProgram = (
  recorded: readonly OpenChange[],
  { differences, changes, flaw }: DifferenceInquiry,
): FileDifference | undefined => {
  const removal = recorded.find(({ kind, before, after }) => kind === 'version' && before && !after)
  if (!removal || flaw?.kind !== 'missing-program') return undefined
  const places = changes.flatMap((one) =>
    one.kind === 'version' && removal.changes.includes(one.id) ? (one.items[0]?.places ?? []) : [],
  )
  return differences.find(
    ({ how, lacking, path }) =>
      how === 'moved' && lacking === 0 && places.some((place) => isBelow(place, path)),
  )
}

/** The record has read this very edit, and has found that it alters nothing or has proved itself. */
const isAcquitted = (
  { how, path, at, hasShrunk, isClosed }: FileDifference,
  recorded: readonly OpenChange[],
  { changes = [], copies, service }: DifferenceInquiry,
): boolean =>
  how === 'changed' &&
  !hasShrunk &&
  !isClosed &&
  !recorded.some(({ subject }) => subject === path) &&
  changes.some(
    (save) =>
      save.kind === 'files' &&
      save.latest >= at - ROUNDING_MS &&
      save.services?.includes(service.name) &&
      save.items.some((one) => one.path === path && copies.has(one.before?.id)),
  )

/** What a file holds cannot be the reason why it may not be read. */
const isUnread = (one: FileDifference, { flaw }: DifferenceInquiry): boolean =>
  one.how === 'changed' && !one.isLink && !one.isClosed && isDeniedTo(one.path, flaw)

/** `recorded` are the open changes of the same service. */
export const joinDifferences = (
  recorded: readonly OpenChange[],
  inquiry: DifferenceInquiry,
): OpenChange[] => {
  const moved = findMovedProgram(recorded, inquiry)
  if (moved)
    return [toChange([moved], 3, true), ...recorded.filter(({ kind }) => kind !== 'version')]
  const updates = [...recorded, ...(inquiry.ofOthers ?? [])].filter(
    ({ kind, isOwn }) => kind !== 'files' && kind !== 'difference' && isOwn,
  )
  const isOfUpdate = (one: FileDifference): boolean =>
    (!one.package || one.how === 'closed') &&
    updates.some(({ at, earliest }) => one.at > earliest - UPDATES_MS && one.at < at + UPDATES_MS)
  const open = inquiry.differences.filter(
    (one) =>
      [undefined, inquiry.service.name].includes(splitPath(one.path).container) &&
      !isBelow(splitPath(one.path).path, DOCUMENTS) &&
      !isCleared(one.at, inquiry) &&
      !isOfUpdate(one) &&
      !isUnread(one, inquiry) &&
      !isAcquitted(one, recorded, inquiry) &&
      recorded.every((change) => !covers(one, change) || givesWay(change, one, inquiry)),
  )
  const isNamed = (one: FileDifference): boolean =>
    isCutInDoubt(one)
      ? isUnreadable(one, inquiry)
      : rateNaming(one, inquiry) > (mayBeData(one) ? 1 : 0) &&
        (hasSource(one, inquiry) || inquiry.flaw?.kind.startsWith('missing') === true)
  const related = open.filter((one) => isNamed(one) || isUsed(one, inquiry))
  const kept = recorded.filter((change) => !related.some((one) => givesWay(change, one, inquiry)))
  const found = [...kept, ...groupRelated(related, inquiry)]
  // Jarvis cannot know all that a service opens, so the other losses are suspects if it fails and nothing else has changed.
  if (found.some(({ isOwn, naming }) => isOwn || naming > 0) || !inquiry.failsInside) return found
  const others = open.filter((one) => !related.includes(one)).sort((a, b) => b.at - a.at)
  const losses = others
    .filter((one) => isLoss(one) && (!inquiry.hasReadItsData || isChangedCode(one)))
    .slice(0, MOST_TOGETHER)
  const hidden = others
    .filter((one) => (one.lacking === 0 || one.isClosed) && !losses.includes(one))
    .filter(
      (one) => one.how === 'moved' || keepsOut(one) || one.isLink || findHostName(one, inquiry),
    )
  const groups = [...hidden.map((one) => [one]), ...(losses.length > 0 ? [losses] : [])]
  return [
    ...found,
    ...groups.map((group) => ({ ...toChange(group, 0, false), ...toDoubted(group, 0, inquiry) })),
  ]
}
