/** Finds table cells that cannot be read, and gaps between rows. */
import type { Page } from 'playwright-core'

/** Longer words, such as a UPID or a path, may break. */
const LONGEST_WORD = 20
/** About six letters, in CSS pixels. */
const NARROWEST = 40

/**
 * Lists words that are broken over several lines, texts cut down to a few letters, and rows that do not
 * follow directly on the row before.
 */
export const tableFaults = (page: Page): Promise<string[]> =>
  page.evaluate(`(() => {
  const linesOf = (node, start, length) => {
    const range = document.createRange()
    range.setStart(node, start)
    range.setEnd(node, start + length)
    return new Set([...range.getClientRects()].map(({ top }) => Math.round(top))).size
  }
  const textsIn = (cell) => {
    const texts = []
    const walker = document.createTreeWalker(cell, NodeFilter.SHOW_TEXT)
    while (walker.nextNode()) texts.push(walker.currentNode)
    return texts.filter((text) => text.parentElement.checkVisibility())
  }
  const brokenWords = (cell) =>
    textsIn(cell).flatMap((text) =>
      [...text.data.matchAll(/[^\\s/–-]+/g)]
        .filter(({ 0: word, index }) => word.length <= ${LONGEST_WORD} && linesOf(text, index, word.length) > 1)
        .map(([word]) => 'broken: ' + word))
  const isCut = (cell) =>
    cell.clientWidth > 1 && cell.clientWidth < ${NARROWEST} && cell.scrollWidth > cell.clientWidth + 1 &&
    getComputedStyle(cell).overflowX !== 'visible'
  const hasGap = (row) => {
    const before = row.previousElementSibling?.getBoundingClientRect()
    return before?.height > 0 && row.getBoundingClientRect().top - before.bottom > 1
  }
  return [...document.querySelectorAll('tbody tr')].flatMap((row) => [
    ...(hasGap(row) ? ['gap above: ' + row.textContent.trim()] : []),
    ...[...row.cells].flatMap((cell) => [
      ...brokenWords(cell),
      ...(isCut(cell) ? ['cut: ' + cell.textContent.trim()] : []),
    ]),
  ])
})()`)
