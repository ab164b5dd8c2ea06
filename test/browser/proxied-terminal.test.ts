/** Jarvis behind a real nginx that sets the headers which Nginx Proxy Manager sets. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import { alice } from '../support/cast.ts'
import { CHROMIUM, missing, suiteNeeding } from '../support/requirements.ts'
import { type ServedJarvis, serveTestJarvis } from '../support/served-jarvis.ts'
import { noTerminals, open, openTerminals } from '../support/terminals.ts'
import { openChromium, sitDown } from './browser.ts'

const NGINX = '/usr/sbin/nginx'
const NAME = 'jarvis.example.com'
const BLOCKED = 'its WebSocket does not get through'
const WEBSOCKETS =
  'proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $http_connection;'

const proxied = suiteNeeding('behind nginx', noTerminals() ?? missing(CHROMIUM) ?? missing(NGINX))
const cleanups: (() => unknown)[] = []
proxied.after.each(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup()
})

const startNginx = async (jarvis: ServedJarvis) => {
  const probe = createServer().listen(0, '127.0.0.1')
  await once(probe, 'listening')
  const { port } = probe.address() as AddressInfo
  await once(probe.close(), 'close')
  const cwd = mkdtempSync(join(jarvis.data, 'nginx-'))
  const run = (program: string, words: string) =>
    execFileSync(program, words.split(' '), { cwd, stdio: 'ignore' })
  const control = (more: string) => run(NGINX, `-p ${cwd} -e log -c nginx.conf ${more}`)
  const configure = (more: string) =>
    writeFileSync(
      join(cwd, 'nginx.conf'),
      `pid pid; events {} http { access_log off; proxy_max_temp_file_size 0; server {
        listen 127.0.0.1:${port} ssl; ssl_certificate cert; ssl_certificate_key key;
        location / {
          proxy_http_version 1.1; ${more}
          proxy_set_header Host $host;
          proxy_set_header X-Forwarded-Proto $scheme;
          proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
          proxy_pass ${jarvis.url};
        } } }`,
    )
  run('openssl', `req -x509 -newkey rsa:2048 -nodes -subj /CN=${NAME} -keyout key -out cert`)
  configure('')
  control('-q')
  cleanups.push(() => control('-s stop'))
  const allowWebSockets = () => {
    configure(WEBSOCKETS)
    control('-s reload')
  }
  return { port, allowWebSockets }
}

/** Follows the recipe, and returns a page that is logged in under the new name. */
const enter = async (jarvis: ServedJarvis, port: number, path: string): Promise<Page> => {
  const browser = await openChromium({
    args: [
      `--host-resolver-rules=MAP ${NAME} 127.0.0.1:${port}`,
      '--no-proxy-server',
      '--ignore-certificate-errors',
    ],
  })
  cleanups.push(() => browser.close())
  const page = await browser.newPage()
  assert.is((await page.goto(`https://${NAME}${path}`))?.status(), 421)
  const { page: settings } = await sitDown(browser, jarvis, paths.hosts())
  for (const value of [NAME, '127.0.0.1']) {
    await settings.getByRole('button', { name: `Accept ${value}` }).click()
    await settings.getByRole('button', { name: `Remove ${value}` }).waitFor()
  }
  await page.reload()
  await page.locator('[type=password]').fill(alice.password)
  await page.keyboard.press('Enter')
  await page.waitForURL(`https://${NAME}${path}`)
  const cookies = await page.context().cookies()
  assert.ok(cookies.find(({ name }) => name === '__Host-jv_session')?.secure)
  return page
}

proxied('a terminal says that WebSockets are blocked, and opens once they pass', async () => {
  const { jarvis, sshd } = await openTerminals()
  cleanups.push(
    () => sshd.stop(),
    () => jarvis.close(),
  )
  const nginx = await startNginx(jarvis)
  const page = await enter(jarvis, nginx.port, paths.terminal(await open(jarvis)))
  await page.getByText(BLOCKED).waitFor()
  nginx.allowWebSockets()
  await page.waitForSelector('#terminal[data-state=open]')
})

proxied('a console says that WebSockets are blocked', async () => {
  const jarvis = await serveTestJarvis({ mayManage: true })
  cleanups.push(() => jarvis.close())
  const page = await enter(jarvis, (await startNginx(jarvis)).port, paths.guest(103))
  await page.getByRole('link', { name: 'Console' }).click()
  await page.getByText(BLOCKED).waitFor()
})

proxied.run()
