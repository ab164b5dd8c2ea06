/** The kind of the job of `change_revert` that replaces passages in files. */

import { count, someOf } from '../../../base/format.ts'
import { lineDiff } from '../../../base/line-diff.ts'
import { STARS } from '../../../base/mask/mask.ts'
import type { FileVersion } from '../../../cluster/changes/types.ts'
import { filesKind, keepFiles } from '../files/contents.ts'
import { whyNotFormerImages } from '../files/databases.ts'
import { inspectFiles, isSameVersion, listStarts, warnOfManagers } from '../files/inspect.ts'
import { locateKept } from '../home-assistant/supervisor.ts'
import { refuse, refuseFor } from '../run.ts'
import type { EditedFile, FileWrite, InGuest, PlannedPart, TrialKind } from '../types.ts'
import { listServicesOf } from './access.ts'
import { planProject } from './compose.ts'
import { applyEdits } from './passage.ts'
import { readText } from './read.ts'
import { HIDDEN, restoreText, type ShownText, showText } from './shown-text.ts'

/** `to` has no id, because an id that equals that of `from` would confirm a guessed password. */
type EditsPart = (FileWrite & EditedFile)[]

const NEW_FILE: FileVersion = { type: 'file', uid: 0, gid: 0, mode: '644' }

/** The edits apply to `base`, whose text is `before`. */
type Edited = {
  from: FileVersion | undefined
  present: string
  base: FileVersion | undefined
  before: ShownText
  after: ShownText
}

const editFile = async (
  at: InGuest,
  { path, exists, edits, source }: EditedFile,
): Promise<Edited> => {
  if (!exists && !source && edits[0]!.passage !== '') throw refuseFor('no-file', path)
  const found = exists ? await readText(at, path, 'whole') : undefined
  const base = source ? await readText(at, source, 'whole') : found
  const before = showText(path, base?.content ?? '')
  const after = applyEdits(path, before, edits)
  return { from: found?.version, present: found?.content ?? '', base: base?.version, before, after }
}

const listHidden = ({ text, values }: ShownText): (string | undefined)[] =>
  (text.match(HIDDEN) ?? []).map((marker) => values.get(marker))

/** A masked diff shows no changed password. The typed text is not compared, because that would confirm a guess. */
const warnOfOtherValues = (path: string, present: ShownText, kept: ShownText): string[] => {
  const known = new Set(listHidden(kept))
  const { length } = listHidden(present).filter((value) => !known.has(value))
  if (length === 0) return []
  return [
    `${path} now has ${count(length, 'hidden value')} that your version lacks or sets differently, which the masked lines may not show.`,
  ]
}

const plan: TrialKind<EditsPart>['plan'] = async (request) => {
  const { files } = request
  if (!files) return undefined
  const paths = files.map(({ path }) => path)
  const warnings = warnOfManagers(await inspectFiles(request, paths, 'brief'), 'undo this edit')
  const part: EditsPart = []
  const listings: PlannedPart<EditsPart>['listings'] = []
  const starts = listStarts(
    request,
    paths.map((path) => ({
      path,
      services: listServicesOf(request, path).map(({ name }) => name),
    })),
  )
  for (const file of files) {
    const { path } = file
    const { from, present, base, before, after } = await editFile(request, file)
    const images = listServicesOf(request, path).flatMap(({ image }) => image?.tag ?? [])
    const why = whyNotFormerImages(images, after.text)
    if (why) throw refuse('database', why)
    const lost = (before.text.match(HIDDEN) ?? []).filter((one) => !after.text.includes(one))
    if (lost.length > 0)
      warnings.push(`The edit removes ${count(lost.length, 'hidden value')} from ${path}.`)
    part.push({ ...file, from, to: { ...(from ?? base ?? NEW_FILE), id: undefined } })
    const texts = { path, before: present, after: after.text }
    warnings.push(...(await planProject(request, starts, texts)))
    if (file.source) {
      const shown = showText(path, present)
      // The markers of two versions have different numbers.
      const [was, is] = [shown, after].map(({ text }) => text.replace(HIDDEN, STARS))
      listings.push({ title: `What changes in ${path}`, lines: lineDiff(was!, is!), isDiff: true })
      warnings.push(
        `Your version replaces all of ${path}, with any edit that was made after the revert.`,
        ...warnOfOtherValues(path, shown, before),
      )
    }
    const title = base
      ? `${file.source ? 'Your correction of the kept' : 'What changes in'} ${path}`
      : `The new file ${path}, which every user may read`
    listings.push({ title, lines: lineDiff(before.text, after.text), isDiff: true })
  }
  return {
    part,
    title: `Edit ${someOf(paths)}`,
    summary: `Jarvis keeps the present version in ${locateKept(request)}, and writes the lines that this confirmation shows.`,
    calls: paths.map((path) => `write ${path}`),
    starts,
    warnings,
    listings,
  }
}

export const editsKind: TrialKind<EditsPart> = {
  ...filesKind,
  plan,
  keep: (run, part) =>
    keepFiles(run, part, async (write) => {
      const { from, after } = await editFile(run, write)
      if (!isSameVersion(from, write.from)) throw refuseFor('changed', write.path)
      return Buffer.from(restoreText(after))
    }),
}
