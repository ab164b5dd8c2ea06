/** A guest crashes and comes back: pages, terminal, conversation and mail say the same. */
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import * as assert from 'uvu/assert'
import { type Clock, seconds, systemClock } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { run } from '../cli/driver.ts'
import { alice } from '../support/cast.ts'
import { openMailbox } from '../support/mailbox.ts'
import { type ServedJarvis, serveTestJarvis } from '../support/served-jarvis.ts'
import { until } from '../support/until.ts'
import { browserSuite, holds, isLive, openChromium, sitDown } from './browser.ts'

const SENTENCE = '303 homeassistant ran out of memory and crashed'

/** Real time, of which the test can skip the long waits. Time limits of requests are left alone. */
const skippingClock = () => {
  let skipped = 0
  const long = new Map<() => void, number>()
  const now = () => systemClock.now() + skipped
  const after: Clock['after'] = (ms, work) => {
    const fire = () => {
      cancel()
      work()
    }
    const stop = systemClock.after(ms, fire)
    const cancel = () => {
      stop()
      long.delete(fire)
    }
    if (ms > seconds(30)) long.set(fire, now() + ms)
    return cancel
  }
  const skip = (ms: number) => {
    skipped += ms
    for (const [fire, at] of long) if (at <= now()) fire()
  }
  return { ...systemClock, now, after, skip }
}

type World = {
  browser: Browser
  jarvis: ServedJarvis
  clock: ReturnType<typeof skippingClock>
  mailbox: Awaited<ReturnType<typeof openMailbox>>
}
const incident = browserSuite<World>('an incident in all places')

incident.before(async (t) => {
  const clock = skippingClock()
  t.clock = clock
  t.mailbox = await openMailbox()
  t.jarvis = await serveTestJarvis({ clock })
  t.browser = await openChromium()
})
incident.after(async (t) => {
  await t.browser.close()
  await t.jarvis.close()
  await t.mailbox.close()
})

incident('a crash is told in the same words everywhere, and so is its end', async (t) => {
  const { browser, jarvis, clock, mailbox } = t
  const { page } = await sitDown(browser, jarvis)
  await page.request.post(jarvis.url + paths.alerts(), {
    headers: { origin: jarvis.url },
    form: { kind: 'mail', name: 'mail', password: alice.password, ...mailbox.settings },
  })
  // Without a configuration, commands look for the server in the folder `lab`.
  symlinkSync('.', join(jarvis.data, 'lab'))
  const env = { JARVIS_DATA: jarvis.data, JARVIS_LAB: '1' }
  const print = async (...words: string[]) => (await run(words, { env })).out
  const wallHeadline = async () => {
    const text = await (await page.request.get(jarvis.url + paths.wall())).text()
    return text.replace(/<[^>]*>/g, '').split('CPU')[0]!
  }
  const places = async () =>
    Object.entries({
      wall: await wallHeadline(),
      status: await print('status'),
      chat: await print('chat', 'are there any problems?'),
    })
  const inHeadline = `document.getElementById('sentence').textContent.includes('${SENTENCE}')`
  await isLive(page)

  jarvis.lab.scenarios.on('guest-crashed', '303')
  await holds(page, `${inHeadline} && document.querySelector('#guest-303[data-is="crashed"]')`)
  for (const [place, text] of await places()) assert.match(text, SENTENCE, `${place}: ${text}`)
  assert.match(await print('report'), SENTENCE)
  assert.match(await print('incidents'), 'ran out of memory and crashed')
  await until(() => mailbox.mails.length > 0)
  assert.is(mailbox.mails[0]?.subject, SENTENCE)

  jarvis.lab.scenarios.off('guest-crashed')
  await holds(page, `!${inHeadline} && document.querySelector('#guest-303[data-is="running"]')`)
  for (const [place, text] of await places()) assert.not.match(text, SENTENCE, `${place}: ${text}`)
  clock.skip(seconds(20))
  // If the jump falls into a poll, its reading counts as old, and the wait begins again.
  await holds(page, `document.body.textContent.includes('Resolved: ${SENTENCE}')`)
  // The jump opens other incidents too, so the recovery can be a line of a digest.
  const mailed = () =>
    mailbox.mails
      .flatMap(({ subject, text = '' }) => [subject, ...(text.match(/^- .*/gm) ?? [])])
      .join(' | ')
  await until(() => mailed().includes(`Resolved: ${SENTENCE}`))
  assert.match(mailed(), `Resolved: ${SENTENCE}`)
})

incident.run()
