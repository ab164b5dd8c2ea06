/** The scripts that ask a service from inside, with the shell, curl and Perl of this machine. */
import { execFile } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createServer as createTcpServer } from 'node:net'
import * as assert from 'uvu/assert'
import { checkOf } from '../../../../lib/cluster/checks/define.ts'
import { askInside } from '../../../../lib/incidents/diagnosis/evidence/ask-inside.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding('a question from inside a guest', missing('curl') || missing('perl'))

const sent = []
const exec = (_, [program, ...words]) => {
  sent.push(...words)
  return new Promise((done) => execFile(program, words, (_, stdout) => done({ code: 0, stdout })))
}
// Without a VMID, the script enters no other network.
const asking = { ssh: { exec }, guest: { kind: 'lxc', node: 'pve', vmid: '' } }
const ask = async (settings, more = {}) => {
  const check = checkOf({ name: 'a', timeoutSeconds: 10, ...settings }, 'added')
  const { is, status, isInMaintenance } = await askInside(asking, { check, limitS: 10, ...more })
  return [is, status, isInMaintenance && 'maintenance'].join(' ').trim()
}
const portOf = async (server) => {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return server.address().port
}

const pages = {
  '/json': (response) => response.end('{\n  "database": "ok"\n}'),
  '/locked': (response) => response.writeHead(401).end(),
  '/dead': (response) => response.writeHead(502).end(),
  '/busy': (response) => response.writeHead(503).end('<a href="/maintenance">'),
  '/closed': (response) => response.writeHead(503).end('<h2>Maintenance mode</h2>'),
  '/cut': (response) => response.destroy(),
  '/hangs': () => {},
  '/app': (response, { cookie }) =>
    cookie
      ? response.end()
      : response.writeHead(302, { location: '/app', 'set-cookie': 'a=1' }).end(),
}

test('a page passes whatever the check sends or expects, and no secret leaves Jarvis', async () => {
  const server = createServer(({ url, headers }, response) => pages[url](response, headers))
  const port = await portOf(server)
  for (const [path, settings, expected] of [
    ['/json', { keyword: '"database":"ok"' }, 'passes 200'],
    ['/busy', {}, 'error 503'],
    ['/closed', {}, 'error 503 maintenance'],
    ['/json', { keyword: 'cache' }, 'no-keyword 200'],
    ['/json', { keyword: 'error', invertKeyword: true }, 'passes 200'],
    ['/json', { timeoutSeconds: 0 }, 'slow 200'],
    ['/app', {}, 'passes 200'],
    ['/locked', {}, 'error 401'],
    ['/locked', { login: 'ada:plum', keyword: 'Welcome' }, 'passes 401'],
    ['/dead', { headers: { 'X-Key': 'plum' } }, 'error 502'],
    ['/cut', {}, 'broken'],
  ]) {
    const http = `http://127.0.0.1:${port}${path}`
    assert.is(await ask({ http, ...settings }), expected, `${path} ${JSON.stringify(settings)}`)
  }
  assert.is(
    await ask({ http: 'https://photos.invalid/json' }, { port }),
    'passes 200',
    'behind a proxy',
  )
  assert.is(await ask({ http: `http://127.0.0.1:${port}/hangs` }, { limitS: 0.5 }), 'silent')
  server.closeAllConnections()
  await once(server.close(), 'close')
  assert.is(await ask({ http: `http://127.0.0.1:${port}/json` }), 'closed')
  assert.not.match(sent.join(), 'plum')
})

test('a port passes unless it is closed, or ends the connection as the proxy of a dead container does', async () => {
  const greets = createTcpServer((socket) => socket.on('error', () => {}).write('220 mail\r\n'))
  const ends = createTcpServer((socket) => socket.end())
  const [open, dead] = [await portOf(greets), await portOf(ends)]
  assert.equal(
    [await ask({ tcp: `192.0.2.1:${open}` }), await ask({ tcp: `192.0.2.1:${dead}` })],
    ['passes', 'broken'],
  )
  greets.close()
  await once(ends.close(), 'close')
  assert.is(await ask({ tcp: `192.0.2.1:${dead}` }), 'closed')
})

test('a DNS server is judged by the code of its answer', async () => {
  const socket = createSocket('udp4').on('message', (query, { port, address }) => {
    if (query.includes('mute')) return
    query[3] = query.includes('\x03nas\x04home\x00') ? 0 : 2
    socket.send(query, port, address)
  })
  await once(socket.bind(0, '127.0.0.1').unref(), 'listening')
  const server = `192.0.2.1:${socket.address().port}`
  assert.equal(
    [await ask({ dns: 'nas.home', server }), await ask({ dns: 'other.home', server })],
    ['passes', 'error 2'],
  )
  assert.is(await ask({ dns: 'mute.home', server }, { limitS: 0.2 }), 'silent')
  await once(socket.close(), 'close')
  assert.is(await ask({ dns: 'nas.home', server }), 'closed')
})

test.run()
