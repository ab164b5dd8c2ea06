/** A person adds a second cluster in the settings and removes it again; the server restarts in place. */

import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import * as assert from 'uvu/assert'
import { startJarvis } from '../../jarvis.ts'
import { type Lab, startLab } from '../../lab/lab.ts'
import { LAB_PASSWORD } from '../../lab/proxmox/access.ts'
import { loadConfig } from '../../lib/base/config/config.ts'
import { silentLog } from '../../lib/base/log.ts'
import { paths } from '../../lib/base/urls.ts'
import { root, withFolder } from '../cli/driver.ts'
import { closedAddress } from '../cli/servers.ts'
import { CHEAP } from '../support/auth-site.ts'
import { alice } from '../support/cast.ts'
import { until } from '../support/until.ts'
import { browserSuite, openChromium } from './browser.ts'

const sites = browserSuite<{ browser: Browser; home: Lab; berlin: Lab }>('sites in the settings')
sites.before(async (t) => {
  t.browser = await openChromium()
  t.home = await startLab({ nodes: 2 })
  t.berlin = await startLab({ nodes: 2 })
})
sites.after(async (t) => {
  await Promise.all([t.browser.close(), t.home.stop(), t.berlin.stop()])
})

const configOf = ({ nodes: [node], fingerprints, tokens: { audit } }: Lab) => `# at home
cluster:
  nodes:
    - { name: ${node!.name}, address: "${node!.address}", fingerprint: "${fingerprints[node!.name]}" }
  tokens:
    - { id: "${audit.id}", secret: "${audit.secret}", roles: [ audit ] }
`

sites('add and remove', ({ browser, home, berlin }) =>
  withFolder(async (folder) => {
    const file = join(folder, 'jarvis.yaml')
    writeFileSync(file, configOf(home))
    const env = {
      JARVIS_CONFIG: file,
      JARVIS_DATA: join(folder, 'data'),
      JARVIS_HOST: '127.0.0.1',
      JARVIS_PORT: '0',
    }
    // The set-up in the browser reads the variables of its process.
    process.env.JARVIS_DATA = env.JARVIS_DATA
    const reload = () => loadConfig({ root, env })
    const jarvis = await startJarvis({
      passwordCost: CHEAP,
      config: reload(),
      log: silentLog,
      version: '0',
      reload,
    })
    const page = await browser.newPage({ reducedMotion: 'reduce' })
    const click = (name: string) => page.getByRole('button', { name }).click()
    const sees = (text: string) => page.getByText(text).first().waitFor()
    const open = () => page.goto(jarvis.url + paths.sites())
    /** The restart takes a moment. */
    const openWhen = async (isReady: (html: string) => boolean) => {
      const read = () =>
        page.request.get(jarvis.url + paths.sites()).then(
          (r) => (r.ok() ? r.text() : ''),
          () => '',
        )
      await page.goto('about:blank')
      await until(async () => isReady(await read()), 'the server has restarted')
      await open()
    }
    const logIn = async (id: string, { nodes }: Lab, node: number) => {
      await open()
      await page.fill('#new-site', id)
      await click('Continue')
      await page.fill('#address', nodes[node]!.address)
      await page.fill('#password', LAB_PASSWORD)
      await page.getByText('More options').click()
      await page.fill('#sshPort', (await closedAddress()).split(':')[1]!)
      await click('Show the plan')
    }
    try {
      await page.request.post(`${jarvis.url}/welcome`, {
        headers: { origin: jarvis.url },
        form: { code: jarvis.welcomeCode!, ...alice, again: alice.password },
      })
      renameSync(file, `${file}.away`)
      await open()
      await sees('jarvis.yaml is missing')
      renameSync(`${file}.away`, file)

      await logIn('twice', home, 1)
      await click('Accept and connect')
      await sees('already connected as the site default')

      await logIn('berlin', berlin, 0)
      await sees('Adding the site berlin')
      await click('Accept and connect')
      await sees('The configuration is saved.')
      assert.ok(readFileSync(file, 'utf8').startsWith(configOf(home)))
      assert.ok(existsSync(join(folder, 'secrets/berlin-audit')))
      await openWhen((html) => html.includes('Remove berlin'))

      await page.getByText('Remove berlin').click()
      for (const [typed, answer] of [
        ['yes', 'The site was not removed'],
        ['berlin', 'these users remain: jarvis-audit@pve, jarvis-operate@pve'],
      ] as const) {
        await page.fill('#confirm-berlin', typed)
        await page.press('#confirm-berlin', 'Enter')
        await sees(answer)
      }
      assert.is(readFileSync(file, 'utf8'), configOf(home))
      assert.not.ok(existsSync(join(folder, 'secrets/berlin-audit')))
      await openWhen((html) => html.includes('The last site cannot be removed'))
      const audit = await (await page.request.get(`${jarvis.url}/audit?as=json`)).text()
      assert.match(audit, /site\.remove.*site\.add/s)
    } finally {
      delete process.env.JARVIS_DATA
      await page.close()
      await jarvis.stop()
    }
  }),
)

sites.run()
