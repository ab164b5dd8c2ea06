/** Decides how much of a file goes back, and says so. */

import { createHash } from 'node:crypto'
import { count, someOf } from '../../../base/format.ts'
import { countBesideMistake } from '../../../cluster/changes/passages/beside.ts'
import {
  compareVersions,
  type Edition,
  isAlike,
  liesAt,
  type Passage,
  takeBack,
} from '../../../cluster/changes/passages/passages.ts'
import { isSetting } from '../../../cluster/changes/passages/syntax.ts'
import { listOwnPlaces } from '../../../cluster/changes/services/moved-data.ts'
import type { FileVersion } from '../../../cluster/changes/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { refuse } from '../run.ts'
import type { FileWrite, InGuest } from '../types.ts'

const MOST_NAMED = 6

const readEdition = ({ site }: InGuest, { from, to }: FileWrite): Edition | undefined => {
  if (from?.type !== 'file' || (to && to.type !== 'file')) return undefined
  const { copies } = site.changes
  const [former, present] = [to ? copies.read(to.id) : Buffer.alloc(0), copies.read(from.id)]
  return former && present && compareVersions(former, present)
}

const nameLines = (passages: readonly Passage[]): string =>
  `${passages.length > 1 ? 'lines' : 'line'} ${someOf(
    passages.map(({ at }) => `${at + 1}`),
    MOST_NAMED,
  )}`

/** A moved line is two passages. Without both, the file would lose a setting, such as a password or a place for data, that each of its versions has. */
const addMoved = (path: string, edition: Edition, named: readonly Passage[]): Passage[] => {
  const lost = listOwnPlaces(path, edition.present, takeBack(edition, named))
  const hadLostPlace = ({ removed, added }: Passage): boolean =>
    listOwnPlaces(path, removed, added).some((place) => lost.includes(place))
  const heads = named.flatMap(({ removed, added }) =>
    removed.some(isSetting) ? [] : (added.find(isSetting) ?? []),
  )
  const wasRetyped = ({ removed, added }: Passage): boolean =>
    !added.some(isSetting) &&
    heads.some((head) => removed.filter(isSetting).some((line) => isAlike(head, line)))
  return edition.passages.filter(
    (one) => named.includes(one) || hadLostPlace(one) || wasRetyped(one),
  )
}

/** Builds the version without the passages at these lines, and keeps it among the copies. `recorded` is the path in the survey. */
export const narrowToLines = (
  at: InGuest,
  recorded: string,
  write: FileWrite,
  lines: readonly number[],
): { to: FileVersion; summary: string } => {
  const { changes } = at.site
  const { path, from } = write
  if (!from || changes.surveyOf(machineKey(at.guest.ref))?.files[recorded]?.id !== from.id)
    throw refuse(
      'changed',
      `${path} has just been edited again, so its lines may have moved. Try again in a minute.`,
    )
  const edition = readEdition(at, write)
  if (!edition) throw refuse('no-copy', `Jarvis does not have copies of both versions of ${path}.`)
  const unchanged = lines.find((line) => !edition.passages.some((one) => liesAt(one, line)))
  if (unchanged)
    throw refuse('no-passage', `No setting has changed at line ${unchanged} of ${path}.`)

  const named = edition.passages.filter((one) => lines.some((line) => liesAt(one, line)))
  const chosen = addMoved(path, edition, named)
  const content = Buffer.from(takeBack(edition, chosen).join('\n'), edition.encoding)
  const id = changes.copies.identify(createHash('sha256').update(content).digest('hex'))
  changes.copies.keep(id, content)
  return {
    to: { ...from, id },
    summary: `Jarvis takes back ${count(chosen.length, 'changed passage')} at ${nameLines(chosen)} of ${path}, and leaves the rest of the file unchanged.`,
  }
}

export const warnOfOtherChanges = (at: InGuest, write: FileWrite): string[] => {
  const { passages = [] } = readEdition(at, write) ?? {}
  if (passages.length < 2) return []
  return [
    `This takes back ${passages.length} changes of ${write.path}, at ${nameLines(passages)}, although some of them may be right.`,
  ]
}

/** The owner may have meant each of these lines, so this warning keeps the revert from running unasked. */
export const warnOfOtherLines = (
  at: InGuest,
  write: FileWrite,
  faultyLine: number | undefined,
): string[] => {
  const edition = readEdition(at, write)
  const others = edition ? countBesideMistake(edition, faultyLine) : 0
  if (others === 0) return []
  return [`This takes back ${count(others, 'line')} of ${write.path} that no error names.`]
}

export const findFirstChange = (at: InGuest, write: FileWrite): number =>
  (readEdition(at, write)?.passages[0]?.at ?? 0) + 1
