import { systemClock } from '../../lib/base/clock.ts'
import { silentLog } from '../../lib/base/log.ts'
import { createProxmox } from '../../lib/proxmox/client.ts'
import { isLive, openChromium, sitDown } from '../../test/browser/browser.ts'
import { openTestJarvis } from '../../test/support/whole-product.ts'
import { atMost, type Line, median, moment, pause, quantile } from '../frame.ts'

const REF = { node: 'agent1', kind: 'lxc', vmid: 303 } as const
const ROUNDS = 10
const ASK_EVERY_MS = 10
const LIMIT_MS = 20_000

/**
 * Time from the new state in Proxmox to the updated row in a browser, after a click on the HUD. A
 * second client polls the simulated cluster without pause to find out when the state changes.
 */
export const line: Line = {
  id: 25,
  name: 'action to screen',
  async run({ quick }) {
    const jarvis = await openTestJarvis()
    const browser = await openChromium()
    const { lab } = jarvis
    const proxmox = createProxmox({
      nodes: lab.nodes,
      ca: lab.ca,
      token: () => lab.tokens.audit,
      clock: systemClock,
      log: silentLog,
    })
    try {
      const { page } = await sitDown(browser, jarvis)
      await isLive(page)
      await page.evaluate(`{
        window.seen = {}
        const look = () => {
          const is = document.getElementById('guest-303')?.dataset.is
          if (is && is !== window.last) window.seen[window.last = is] = Date.now()
        }
        look()
        new MutationObserver(look).observe(document.body, { subtree: true, childList: true, attributes: true })
      }`)
      const known = async (state: string) => {
        const until = Date.now() + LIMIT_MS
        while ((await proxmox.guests.status(REF)).status !== state) {
          if (Date.now() > until) throw new Error(`303 never became ${state}`)
          await pause(ASK_EVERY_MS)
        }
        return Date.now()
      }
      const shown = async (state: string) => {
        const until = Date.now() + LIMIT_MS
        for (;;) {
          const at = await page.evaluate<number | undefined>(`window.seen['${state}']`)
          if (at) return at
          if (Date.now() > until) throw new Error(`the screen never showed ${state}`)
          await pause(ASK_EVERY_MS)
        }
      }
      const delays: number[] = []
      const action = async (state: string, click: () => Promise<void>) => {
        await page.evaluate(`delete window.seen['${state}']`)
        await click()
        const at = await known(state)
        delays.push(Math.max(0, (await shown(state)) - at) / 1000)
        // Jarvis refuses another action on the guest until it has read the new state back.
        await pause(300)
      }
      for (let i = 0; i < (quick ? 2 : ROUNDS) / 2; i++) {
        await action('stopped', async () => {
          await page.click('#guest-303 details.menu summary')
          await page.click('#guest-303 details.menu button:has-text("Shut down")')
        })
        await action('running', () => page.click('#guest-303 form[action$="/start"] button'))
      }
      const reloads: number[] = []
      for (const _ of delays) {
        const since = moment()
        await page.reload()
        await isLive(page)
        reloads.push((moment() - since) / 1000)
      }
      const reload = median(reloads)
      const note = `${median(delays).toFixed(2)} s, reload ${reload.toFixed(2)} s, ${delays.length} actions`
      const what = 'from the state in Proxmox to the row on the screen'
      return [
        atMost(1, {
          id: '25',
          what: `${what}, median, to a reload of the page`,
          value: median(delays) / reload,
          note,
        }),
        atMost(2, { id: '25b', what: 'the same, p95', value: quantile(delays, 0.95) / reload }),
      ]
    } finally {
      proxmox.close()
      await browser.close()
      await jarvis.close()
    }
  },
}
