/** The script that asks a copy, with the shell and curl of this machine. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import * as assert from 'uvu/assert'
import { checkOf } from '../../../lib/checks/define.ts'
import { askHttp } from '../../../lib/restores/copies/ask-http.ts'
import { missing, suiteNeeding } from '../../support/requirements.ts'

const test = suiteNeeding('an HTTP check of a copy', missing('curl'))

const pages = {
  '/json': (response) => response.end('{\n  "database": "ok"\n}'),
  '/locked': (response) => response.writeHead(401).end(),
  '/dead': (response) => response.writeHead(502).end(),
  '/app': (response, { cookie }) =>
    cookie
      ? response.end()
      : response.writeHead(302, { location: '/app', 'set-cookie': 'a=1' }).end(),
}

test('a good copy passes whatever the check sends or expects, and no secret leaves Jarvis', async () => {
  const server = createServer(({ url, headers }, response) => pages[url](response, headers))
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  const sent = []
  const exec = (_, [program, ...words]) => {
    sent.push(...words)
    return new Promise((done) => execFile(program, words, (_, stdout) => done({ code: 0, stdout })))
  }
  // Without a VMID, the script enters no other network.
  const asking = { ssh: { exec }, copy: { kind: 'lxc', node: 'pve', vmid: '' } }
  for (const [path, settings, expected] of [
    ['/json', { keyword: '"database":"ok"' }, undefined],
    ['/json', { keyword: 'cache' }, 'keyword not found'],
    ['/json', { keyword: 'error', invertKeyword: true }, undefined],
    ['/app', {}, undefined],
    ['/locked', {}, 'HTTP 401'],
    ['/locked', { login: 'ada:plum', keyword: 'Welcome' }, undefined],
    ['/dead', { headers: { 'X-Key': 'plum' } }, 'HTTP 502'],
  ]) {
    const http = `http://127.0.0.1:${server.address().port}${path}`
    const check = checkOf({ name: 'a', http, timeoutSeconds: 10, ...settings }, 'added')
    assert.is(await askHttp(asking, check), expected, `${path} ${JSON.stringify(settings)}`)
  }
  server.close()
  assert.not.match(sent.join(), 'plum')
})

test.run()
