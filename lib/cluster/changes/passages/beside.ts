/** Counts what a revert would take back beside the one mistake that a failure proves. Pure. */
import {
  type BlockLine,
  decides,
  listEnclosed,
  listOpeners,
  nameScope,
  readLines,
  toEssence,
} from './blocks.ts'
import { CLOSES, type Edition, isAlike, measureIndent, type Passage } from './passages.ts'
import { isMissed, isOneSlip, subtract } from './slips.ts'
import { isSetting } from './syntax.ts'

/** A line that has only moved, or has got another indent or separator, is in both versions. */
const byText = ({ text }: BlockLine): string => toEssence(text)
const byScope = (line: BlockLine): string => `${byText(line)}\n${nameScope(line)}`

/** A wrong indent puts a line into another block without anybody's intent. */
const isRespaced = ({ removed, added }: Passage): boolean =>
  removed.filter(isSetting).map(toEssence).join() === added.filter(isSetting).map(toEssence).join()

const pickLines = (
  lines: readonly BlockLine[],
  at: number,
  { length }: readonly string[],
): BlockLine[] => lines.slice(at, at + length).filter(({ text }) => decides(text))

/** Returns the lines that every named block of the top level has. A single block shows no such habit. */
const listHabits = (lines: readonly string[]): string[] => {
  const blocks: { head: string; body: string[] }[] = []
  for (const line of lines.filter(isSetting))
    if (measureIndent(line) > 0) blocks.at(-1)?.body.push(toEssence(line))
    else if (!CLOSES.test(line)) blocks.push({ head: line, body: [] })
  const [first, ...others] = blocks.filter(({ head, body }) => decides(head) && body.length > 0)
  if (!first || others.length === 0) return []
  return first.body.filter((line) => others.every(({ body }) => body.includes(line)))
}

/**
 * `edition` compares the file after the revert with the present one, and `faultyLine` is where the error points. The
 * lines that open a wholly new block belong to its mistake. So does a line of a new site that all other sites have too,
 * because whichever of them takes its requests applies that line as well. A line that existed and now lies in another
 * block counts, because the revert would widen or change what it applies to.
 */
export const countBesideMistake = (edition: Edition, faultyLine: number | undefined): number => {
  const [former, present] = [readLines(edition.former), readLines(edition.present)]
  const passages = edition.passages.filter((one) => !isRespaced(one))
  const added = passages.flatMap((one) => pickLines(present, one.at, one.added))
  const removed = passages.flatMap((one) => pickLines(former, one.formerAt, one.removed))
  const [come, gone] = [subtract(added, removed, byText), subtract(removed, added, byText)]
  const fresh = new Set(come)
  const moved = subtract(added, removed, byScope).filter((one) => !fresh.has(one))
  // Where nothing else has changed, the failure itself names the line.
  const isAlone = edition.passages.length === 1 && come.length <= 1
  const mistake = isAlone ? come[0] : come.find(({ number }) => number === faultyLine)
  if (!mistake) {
    if (isAlone && gone.length === 1 && isMissed(former, gone[0]!, passages[0]!)) return 0
    return Math.max(come.length, gone.length) + moved.length
  }

  const formerForm = gone.find(({ text }) => isAlike(text, mistake.text))
  const openers = listOpeners(mistake).filter((one) => fresh.has(one))
  const wrapped = (formerForm ? openers : [mistake, ...openers])
    .flatMap((head) => listEnclosed(present, head))
    .filter((one) => !fresh.has(one))
  const site = listOpeners(mistake).at(-1)
  const isInNewSite = site && fresh.has(site) && measureIndent(site.text) === 0
  const habits = isInNewSite ? listHabits(edition.former) : []
  // In a drop-in of systemd, a setting is replaced by emptying it first.
  const emptying = /^[^=]+=/.exec(toEssence(mistake.text))?.[0]
  const others = come
    .filter((one) => one !== mistake && !openers.includes(one))
    .filter(({ text }) => ![emptying, ...habits].includes(toEssence(text)))
  const isOnlyMistyped =
    formerForm !== undefined &&
    nameScope(formerForm) === nameScope(mistake) &&
    isOneSlip(formerForm.text, mistake.text)
  return (
    Math.max(others.length, gone.length - Number(isOnlyMistyped)) +
    new Set([...moved, ...wrapped]).size
  )
}
