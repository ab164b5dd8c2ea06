/** Checks the accessibility of a page with axe-core. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import type { CDPSession, Page } from 'playwright-core'

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')
/** WCAG 2.2, levels A and AA. */
const STANDARD = ['wcag2a', 'wcag2aa', 'wcag21aa', 'wcag22aa']

type Violation = { id: string; nodes: { target: unknown[]; failureSummary?: string }[] }

const sessions = new WeakMap<Page, CDPSession>()

/**
 * Not through a script element, so that the security policy stays in force. Nor through `page.evaluate`,
 * whose `eval` would compile it again for each page.
 */
const loadAxe = async (page: Page) => {
  if (!sessions.has(page)) sessions.set(page, await page.context().newCDPSession(page))
  await sessions.get(page)!.send('Runtime.evaluate', { expression: axe })
}

/** No colour is to be measured halfway. An inherited colour starts another transition in a child. */
const END_ANIMATIONS = `for (let running; (running = document.getAnimations()).length > 0; )
  for (const animation of running) animation.cancel()`

/** Lists violations of the standard, or of some axe rules: rule, element and reason. `within`: a selector. */
export const violations = async (
  page: Page,
  rules?: string | string[],
  within?: string,
): Promise<string[]> => {
  if (!(await page.evaluate('Boolean(window.axe)'))) await loadAxe(page)
  await page.evaluate(END_ANIMATIONS)
  const runOnly = rules ? { type: 'rule', values: [rules].flat() } : STANDARD
  // Only violations are described: describing what passes takes most of the time.
  const options = { runOnly, resultTypes: ['violations'] }
  const found = await page.evaluate<Violation[]>(
    `axe.run(${within ? JSON.stringify(within) : 'document'}, ${JSON.stringify(options)}).then((all) => all.violations)`,
  )
  return found.flatMap(({ id, nodes }) =>
    nodes.map((n) => `${id}: ${n.target.join(' ')} ${n.failureSummary?.split('\n')[1] ?? ''}`),
  )
}
