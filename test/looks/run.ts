/**
 * `npm run test:real -- looks [PAGE…] [--size=360,768] [--mode=calm] [--screenshots]`: checks every page at each
 * size and in each mode. PAGE is a part of a name in screens.ts, or `phone-menu`.
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { messageOf } from '../../lib/base/errors.ts'
import { modes } from '../../views/components/navigation.ts'
import { openChromium, sitDown } from '../browser/browser.ts'
import { prepareMachine } from '../support/packages.ts'
import { serveTestJarvis } from '../support/served-jarvis.ts'
import { PHONE, sizes } from './inspect.ts'
import { tapEveryPlace } from './phone-menu.ts'
import { openScene, type Scene } from './scene.ts'
import { scenes } from './screens.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { size: { type: 'string' }, mode: { type: 'string' }, screenshots: { type: 'boolean' } },
})
const isIn = (list: string | undefined, value: string) => !list || list.split(',').includes(value)
const isWanted = (name: string) =>
  positionals.length === 0 || positionals.some((part) => name.includes(part))
const views = sizes
  .flatMap((size) => modes.map((mode) => ({ size, mode })))
  .filter(({ size, mode }) => isIn(values.size, String(size.width)) && isIn(values.mode, mode))

const names = [...scenes.flatMap(({ screens }) => screens.map(({ name }) => name)), 'phone-menu']
if (views.length === 0 || !names.some(isWanted)) {
  console.error(`Nothing matches.\nPages: ${names.join(' ')}`)
  console.error(`Sizes: ${sizes.map(({ width }) => width).join(' ')}\nModes: ${modes.join(' ')}`)
  process.exit(2)
}

const counts = { passed: 0, failed: 0 }
const report = (name: string, faults: string[]) => {
  counts[faults.length > 0 ? 'failed' : 'passed'] += 1
  console.log([`${faults.length > 0 ? 'FAIL' : 'ok  '} ${name}`, ...faults].join('\n     '))
}

const checkScene = async ({ server, screens }: Scene) => {
  const last = screens.findLastIndex(({ name }) => isWanted(name))
  if (last < 0) return
  const { show, inspect, close } = await openScene(browser, server)
  for (const screen of screens.slice(0, last + 1)) {
    const { name, open } = screen
    const screenshots = values.screenshots
      ? join(import.meta.dirname, '../screens', name)
      : undefined
    try {
      // Later screens build on the steps of earlier ones.
      if (isWanted(name) || typeof open === 'function') await show(screen)
      if (isWanted(name)) report(name, await inspect(views, { screenshots }))
    } catch (error) {
      report(name, [messageOf(error)])
    }
  }
  await close()
}

const checkPhoneMenu = async () => {
  const jarvis = await serveTestJarvis({ mode: 'lab' })
  const { page } = await sitDown(browser, jarvis, '/help', { viewport: PHONE, hasTouch: true })
  await tapEveryPlace(page).then(
    ({ taps, faults }) => report(`phone-menu, ${taps} places`, faults),
    (error) => report('phone-menu', [messageOf(error)]),
  )
  await jarvis.close()
}

await prepareMachine(['test/browser/pages.test.ts'])
const browser = await openChromium()
for (const scene of scenes) await checkScene(scene)
if (isWanted('phone-menu')) await checkPhoneMenu()
await browser.close()
console.log(`${counts.passed} passed, ${counts.failed} failed; views of each page: ${views.length}`)
process.exit(counts.failed > 0 ? 1 : 0)
