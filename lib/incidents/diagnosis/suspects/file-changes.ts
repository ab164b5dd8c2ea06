/** Compares each file of a service with the last version that has worked, however many saves lie between them. */

import { minutes } from '../../../base/clock.ts'
import { isBelow } from '../../../base/sanitize.ts'
import {
  compareVersions,
  type Edition,
  takeBack,
} from '../../../cluster/changes/passages/passages.ts'
import { isSetting } from '../../../cluster/changes/passages/syntax.ts'
import {
  canRevertFile,
  hasSameContent,
  hasSamePermissions,
  isLostFolder,
  isStandIn,
  narrowToPermissions,
} from '../../../cluster/changes/services/compare.ts'
import { differInPlaces } from '../../../cluster/changes/services/moved-data.ts'
import { mayWrite } from '../../../cluster/changes/services/writers.ts'
import type { Change, FileChange } from '../../../cluster/changes/types.ts'
import type { Suspect } from '../record.ts'
import { findNotBefore } from '../record.ts'
import { findFaulty, NAMED_WEIGHT } from './faulty-passages.ts'
import { isCleared, type OpenChange, type SuspectInquiry } from './inquiry.ts'
import { beginsToReferTo, rateNaming, readVersions } from './naming.ts'

type Save = Change & { kind: 'files' }

/** Returns the saves of each file since the service has proved it, the earliest first. */
const listSeries = (inquiry: SuspectInquiry): Save[][] => {
  const { changes, service, isOwnRepair } = inquiry
  const series = new Map<string, Save[]>()
  for (const save of changes.toReversed()) {
    if (save.kind !== 'files' || isCleared(save.latest, inquiry) || isOwnRepair?.(save)) continue
    if (save.services?.length && !save.services.includes(service.name)) continue
    const key = save.items
      .map(({ path, how }) =>
        how === 'permissions' || how === 'unproved' ? `${how} ${path}` : path,
      )
      .join()
    series.set(key, [...(series.get(key) ?? []), save])
  }
  return [...series.values()]
}

const extendToPresent = (item: FileChange, { survey, service }: SuspectInquiry): FileChange => {
  const { path, how, before } = item
  if (how === 'permissions' || how === 'unproved') return item
  const after = survey.files[path]
  if (!before) return { path, how, after }
  if (service.kind === 'container' && isLostFolder(item) && isStandIn(after))
    return { ...item, after }
  return { path, how: after ? 'edited' : 'deleted', before, after }
}

const NOTE_OR_COPY = /\.(?:bak|orig|old|save|md|txt)$|README/

/** A change of comments, a copy beside a file, and a change that was taken back alter nothing. */
const hasEffect = (item: FileChange, inquiry: SuspectInquiry): boolean => {
  const { path, before, how } = item
  const now = inquiry.survey.files[path]
  if (before && now && !hasSamePermissions(before, now)) return true
  if (how === 'permissions' || hasSameContent(before, now)) return false
  // A client names the folder of a socket too, which its server makes when it starts.
  if (isLostFolder(item) && inquiry.flaw?.kind !== 'missing-file') return false
  if (rateNaming(item, inquiry) > 0 && how !== 'edited') return true
  if (before?.type === 'folder') return inquiry.flaw?.kind === 'missing-file'
  // A copy has the words of its original, so only its own name in the error counts.
  const isNamed = rateNaming({ path, how: 'unproved' }, inquiry) > 0
  if (NOTE_OR_COPY.test(path) && !isNamed) return false
  const [was, is] = readVersions(item, inquiry) ?? []
  return was === undefined || was !== is
}

const readEdition = (
  { how, before, after }: FileChange,
  { copies }: SuspectInquiry,
): Edition | undefined => {
  if (how === 'permissions' || how === 'unproved') return undefined
  if ([before, after].some((one) => one && one.type !== 'file')) return undefined
  const [was, is] = [before, after].map((one) => (one ? copies.read(one.id) : Buffer.alloc(0)))
  return was && is && compareVersions(was, is)
}

/** `lines` has the faulty passages, unless these are all passages. `moves` tells which revert would change a place for data. */
type Reading = {
  line?: number | undefined
  lines?: number[] | undefined
  weight: number
  isProof?: boolean | undefined
  moves: { whole: boolean; passages: boolean }
}

const readChange = (item: FileChange, inquiry: SuspectInquiry): Reading | undefined => {
  const edition = readEdition(item, inquiry)
  if (!edition) return undefined
  const faulty = item.after && findFaulty(item.path, edition, inquiry)
  const { passages = edition.passages, line, weight = 0, isProof } = faulty ?? {}
  const lines =
    passages.length < edition.passages.length ? passages.map(({ at }) => at + 1) : undefined
  const moves = {
    whole: differInPlaces(item.path, edition.former, edition.present),
    passages: differInPlaces(item.path, takeBack(edition, passages), edition.present),
  }
  return { line, lines, weight, isProof, moves }
}

/** Problems are judged every few seconds, and a reading parses its file several times. */
const readings = new Map<string, Reading | undefined>()
const MOST_READINGS = 300

const recallChange = (item: FileChange, inquiry: SuspectInquiry): Reading | undefined => {
  const { error, around, flaw, closedPorts } = inquiry
  const key = JSON.stringify([item, error, around, flaw, closedPorts])
  if (readings.size > MOST_READINGS) readings.clear()
  if (!readings.get(key)) readings.set(key, readChange(item, inquiry))
  return readings.get(key)
}

/** Finds the latest save that has brought the mistake. Without a clue, that is the last save before the failure. */
const findFaultySave = (
  saves: readonly Save[],
  path: string,
  inquiry: SuspectInquiry,
): { save: Save; reading: Reading | undefined } => {
  const findItem = ({ items }: Save): FileChange => items.find((one) => one.path === path)!
  // A version from during the outage has never worked, and one from before a revert has the reverted mistake.
  const isAsSaved = hasSameContent(findItem(saves.at(-1)!).after, inquiry.survey.files[path])
  return saves
    .filter(
      (_, index) => index === 0 || (isAsSaved && saves[index - 1]!.latest <= inquiry.passedAt),
    )
    .map((save) => ({
      save,
      reading: recallChange(extendToPresent(findItem(save), inquiry), inquiry),
    }))
    .reduce((best, one) =>
      one.reading && one.reading.weight >= (best.reading?.weight ?? 0) ? one : best,
    )
}

/** Applications save files with these names so often that such a save is no suspect at all. */
const SAVED = { inOwnFolder: /\.(?:json|xml|ya?ml|ini|conf)$/, elsewhere: /\.(?:json|xml)$/ }

/**
 * Linux does not record who has written a file. An application saves while it works, into its own folder or a file that
 * it owns, and writes no comments. It has not saved a file that its user cannot write.
 */
const judgeOwnSave = (
  { path, after, how }: FileChange,
  saves: readonly Save[],
  { service, passedAt, copies }: SuspectInquiry,
): 'likely' | 'possible' | undefined => {
  if (how === 'permissions' || !after || !mayWrite(service, after)) return undefined
  if (saves.at(-1)!.latest > passedAt - minutes(1)) return undefined
  const lines = copies.read(after.id)?.toString().split('\n') ?? []
  if (lines.some((line) => !isSetting(line) && line.trim() !== '')) return undefined
  if (!service.roots.some((root) => root.scope === 'whole' && isBelow(path, root.path)))
    return SAVED.inOwnFolder.test(path) ? 'likely' : 'possible'
  if (after.uid !== 0 && SAVED.elsewhere.test(path)) return 'likely'
  return after.uid === service.uid ? 'possible' : undefined
}

type FileSuspect = OpenChange & { items: FileChange[] }

const judgeSeries = (saves: readonly Save[], inquiry: SuspectInquiry): FileSuspect[] => {
  const { service, copies, flaw } = inquiry
  const first = saves[0]!
  const extended = first.items.map((item) => extendToPresent(item, inquiry))
  if (!extended.some((item) => hasEffect(item, inquiry))) return []
  const items =
    flaw?.kind === 'denied' ? extended.map((one) => narrowToPermissions(one, copies)) : extended
  const main = items.toSorted((a, b) => rateNaming(b, inquiry) - rateNaming(a, inquiry))[0]!
  const { path, how } = items[0]!.how === 'permissions' ? items[0]! : main
  const { save, reading } = findFaultySave(saves, path, inquiry)
  let naming = Math.max(rateNaming(main, inquiry), reading?.isProof ? 1 : 0)
  // An error names the file that includes the faulty file too, but at a line that has not changed.
  if (naming === 2 && reading && reading.weight >= NAMED_WEIGHT) naming = 3
  const isOwn = Boolean(first.services?.length)
  // When the source of a mount is gone, Docker records only "no such file or directory".
  const mayLackMount =
    service.kind === 'container' && flaw?.kind === 'missing-file' && !flaw.subject
  if (mayLackMount && !main.after && items.every(isLostFolder)) naming = Math.max(naming, 1)
  const ownSave = naming === 0 && isOwn ? judgeOwnSave(main, saves, inquiry) : undefined
  if (ownSave === 'likely') return []

  const lost = service.lostData?.folder
  const isOneOfMany = items.length > 1 && how === 'edited' && naming > 0
  const isSmaller = reading && (reading.lines || save !== first || isOneOfMany)
  const smallest: Suspect['smallest'] = { changes: [save.id], path }
  if (reading?.lines) smallest.lines = reading.lines
  return [
    {
      items,
      changes: [first.id],
      smallest: isSmaller && !(lost && reading.moves.passages) ? smallest : undefined,
      faulty:
        reading && main.after?.id
          ? { path, version: main.after.id, line: reading.line }
          : undefined,
      movedData:
        lost && items.some((one) => recallChange(one, inquiry)?.moves.whole) ? lost : undefined,
      isLostFolder: items.every(isLostFolder) || undefined,
      hasSeveralFiles: (items.length > 1 && how !== 'permissions') || undefined,
      mayBeData: ownSave && true,
      kind: 'files',
      at: how === 'added' ? first.latest : save.latest,
      earliest: first.earliest,
      ...findNotBefore(how === 'added' ? first : save),
      subject: path,
      how,
      isOwn,
      naming,
      canRevert: items.every((one) => canRevertFile(one, copies)),
    },
  ]
}

/** A new file and the line or link that includes it are one change, and an error may name either. */
const joinIncluded = (files: FileSuspect[], inquiry: SuspectInquiry): FileSuspect[] => {
  const left = new Set(files)
  for (const added of files.filter(({ how }) => how === 'added')) {
    const parent = [...left].find(
      (one) =>
        one !== added &&
        one.canRevert &&
        !one.included &&
        one.items.some((item) => beginsToReferTo(item, added.subject, inquiry)),
    )
    if (!parent) continue
    parent.included = added.subject
    parent.changes = [...parent.changes, ...added.changes]
    if (added.naming >= parent.naming) {
      parent.naming = added.naming
      parent.faulty = added.faulty
      parent.smallest = added.smallest ?? parent.smallest
    }
    left.delete(added)
  }
  return [...left]
}

export const listFileChanges = (inquiry: SuspectInquiry): OpenChange[] => {
  const files = listSeries(inquiry)
    .toReversed()
    .flatMap((saves) => judgeSeries(saves, inquiry))
  return joinIncluded(files, inquiry).map(({ items, ...change }) => change)
}
