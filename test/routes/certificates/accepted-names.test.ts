/** The commands of docs/api.md#https with real curl, for a name that is accepted after the first start. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { paths } from '../../../lib/base/urls.ts'
import { missing, skip } from '../../support/requirements.ts'
import { type ServedJarvis, serveTestJarvis } from '../../support/served-jarvis.ts'
import { until } from '../../support/until.ts'

const names = suite('accepted names in the own certificate')
if (missing('curl')) skip(names, 'accepted names', 'curl is not installed')

let jarvis: ServedJarvis
names.before(async () => {
  jarvis = await serveTestJarvis({ server: { https: true } })
})
names.after(() => jarvis.close())

const ask = async (path: string, accept: string, form?: Record<string, string>) => {
  const headers = { accept, origin: jarvis.url, cookie: `jv_session=${jarvis.cookie.value}` }
  const post = form && { method: 'POST', body: new URLSearchParams(form) }
  return (await fetch(jarvis.url + path, { headers, ...post })).text()
}
const accept = (value: string) => ask(paths.hosts(), 'application/json', { kind: 'name', value })

names('curl trusts a name at home', async () => {
  const host = `jarvis.home:${new URL(jarvis.url).port}`
  const curl = (...args: string[]) =>
    promisify(execFile)('curl', [
      '-sS',
      '--noproxy',
      '*',
      '--resolve',
      `${host}:127.0.0.1`,
      ...args,
    ])
  const file = join(jarvis.data, 'jarvis.crt')
  await curl('-o', file, jarvis.url + paths.authorityFile('crt'))
  await accept('jarvis.home')
  await until(async () => (await ask(paths.https(), 'application/json')).includes('jarvis.home'))
  const bearer = `Authorization: Bearer ${jarvis.token}`
  const { stdout } = await curl('-f', '--cacert', file, '-H', bearer, `https://${host}/api/summary`)
  assert.type(JSON.parse(stdout), 'object')
})

names('the settings name one that the authority may not sign', async () => {
  await accept('jarvis.example.com')
  assert.match(await ask(paths.https(), 'text/html'), 'may not sign for jarvis.example.com')
})

names.run()
