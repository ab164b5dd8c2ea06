import type { Page } from 'playwright-core'

/**
 * Taps each place of the phone's menu, from the page that the tap before has opened. Throws if a place
 * is covered or out of reach; `faults` are the places that lead to no page.
 */
export const tapEveryPlace = async (page: Page): Promise<{ taps: number; faults: string[] }> => {
  const places = await page.locator('nav.foot a').all()
  const faults = places.length > 0 ? [] : ['the menu has no places']
  for (const place of places) {
    const href = await place.getAttribute('href')
    if (!(await place.isVisible())) await page.tap('nav.foot .more summary')
    await Promise.all([page.waitForEvent('load'), place.tap()])
    const status = await page.evaluate(
      "performance.getEntriesByType('navigation')[0].responseStatus",
    )
    if (status !== 200) faults.push(`${href} answers ${status}`)
  }
  return { taps: places.length, faults }
}
