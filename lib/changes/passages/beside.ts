/** Counts what a revert would take back beside the one mistake that a failure proves. Pure. */
import { CLOSES, type Edition, isAlike, measureIndent, SECTION } from './passages.ts'
import { isSetting } from './syntax.ts'

/** `number` counts from 1, in the version that has the line. */
type Line = { text: string; number: number }

/** A line that only closes a block decides nothing. */
const decides = (text: string): boolean =>
  isSetting(text) && /[\p{L}\d]/u.test(text) && !/^\s*(?:<\/[^>]*>|end)\s*$/.test(text)

const toEssence = (text: string): string => text.replace(/\s|[,;]\s*$/g, '')

const listLines = (texts: readonly string[], at: number): Line[] =>
  texts.map((text, index) => ({ text, number: at + index + 1 })).filter(({ text }) => decides(text))

/** A line that has only moved, or has got another indent or separator, is in both versions. */
const subtract = (lines: readonly Line[], others: readonly Line[]): Line[] => {
  const left = new Map<string, number>()
  for (const essence of others.map(({ text }) => toEssence(text)))
    left.set(essence, (left.get(essence) ?? 0) + 1)
  return lines.filter(({ text }) => {
    const times = left.get(toEssence(text)) ?? 0
    left.set(toEssence(text), times - 1)
    return times <= 0
  })
}

/** Returns the numbers of the lines that open the blocks and the section around this line, the outermost last. */
const listOpeners = (lines: readonly string[], { text, number }: Line): number[] => {
  const openers: number[] = []
  let indent = measureIndent(text)
  for (let at = number - 1; at > 0 && !SECTION.test(text); at--) {
    const line = lines[at - 1]!
    if (SECTION.test(line)) return [...openers, at]
    if (!decides(line) || measureIndent(line) >= indent) continue
    openers.push(at)
    indent = measureIndent(line)
  }
  return openers
}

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
 * lines that open a block belong to its mistake. So does a line of a new site that all other sites have too, because
 * whichever of them takes its requests applies that line as well.
 */
export const countBesideMistake = (
  { former, present, passages }: Edition,
  faultyLine: number | undefined,
): number => {
  const added = passages.flatMap((one) => listLines(one.added, one.at))
  const removed = passages.flatMap((one) => listLines(one.removed, one.formerAt))
  const [come, gone] = [subtract(added, removed), subtract(removed, added)]
  // Where nothing else has changed, the failure itself names the line.
  const isAlone = passages.length === 1 && come.length <= 1
  const mistake = isAlone ? come[0] : come.find(({ number }) => number === faultyLine)
  if (!mistake) return isAlone && gone.length === 1 ? 0 : Math.max(come.length, gone.length)

  const openers = listOpeners(present, mistake)
  const isInNewSite = come.some(
    ({ text, number }) => number === openers.at(-1) && measureIndent(text) === 0,
  )
  const habits = isInNewSite ? listHabits(former) : []
  // In a drop-in of systemd, a setting is replaced by emptying it first.
  const emptying = /^[^=]+=/.exec(toEssence(mistake.text))?.[0]
  const others = come
    .filter((one) => one !== mistake && !openers.includes(one.number))
    .filter(({ text }) => ![emptying, ...habits].includes(toEssence(text)))
  const hasFormerForm = gone.some(({ text }) => isAlike(text, mistake.text))
  return Math.max(others.length, gone.length - Number(hasFormerForm))
}
