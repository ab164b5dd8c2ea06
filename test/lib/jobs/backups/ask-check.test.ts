/** A check in a copy is as strict as outside. The script runs in a real shell, with curl and a server on loopback. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../../lib/base/clock.ts'
import { checkOf } from '../../../../lib/cluster/checks/define.ts'
import { runCheck } from '../../../../lib/cluster/checks/run/run.ts'
import { askCheck } from '../../../../lib/jobs/backups/copies/ask-check.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding('a check in a copy', missing('curl'))
const SECRET = 'se"c\\ret'
const BODY = '@{"a": "b\\"}\nJARVIS_INPUT\n'
const commandLines: string[] = []

const exec = (_: string, [program, ...words]: string[], { input }: { input: string }) =>
  new Promise((done) => {
    commandLines.push(...words)
    execFile(program, words, (_, stdout) => done({ code: 0, stdout }))
      .stdin.on('error', () => {})
      .end(input)
  })

const serve = async (): Promise<number> => {
  const server = createServer(async (request, response) => {
    const { url, method, headers } = request
    const isRight = {
      '/key': headers['x-key'] === SECRET,
      '/login': headers.authorization === `Basic ${btoa(`ada:${SECRET}`)}`,
      '/body': method === 'POST' && (await text(request)) === BODY,
    }[url]
    if (url === '/portal') response.writeHead(302, { location: 'http://login.test:1/' })
    else response.writeHead(url === '/crash' ? 500 : isRight === false ? 401 : 200)
    response.end('{\n"database": "failing"\n}\n')
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return server.address().port
}

const judge = async (port: number, path: string, settings: object, ssh: object = { exec }) => {
  const http = `http://127.0.0.1:${port}${path}`
  const check = checkOf({ name: 'a', guest: '1', http, timeoutSeconds: 10, ...settings }, 'added')
  // Without a VMID, the script enters no other network.
  const copy = { kind: 'lxc', node: 'pve', vmid: '' }
  const asking = { ssh, copy, site: { addressOf: () => '127.0.0.1' } }
  const inside = await askCheck(asking, { check }, { ports: [{ port, protocol: 'tcp' }] })
  return { inside, outside: (await runCheck(check, systemClock)).code }
}

test('it passes and fails with the check outside, and no command line has its secrets', async () => {
  const port = await serve()
  const headers = { 'X-Key': SECRET }
  for (const [path, settings, passes] of [
    ['/key', { headers }, true],
    ['/key', { headers: { 'X-Key': 'other' } }, false],
    ['/crash', { headers }, false],
    ['/login', { login: `ada:${SECRET}` }, true],
    ['/login', { status: [200, 401] }, true],
    ['/body', { body: BODY }, true],
    ['/', { method: 'HEAD' }, true],
    ['/', { json: 'database = "failing"' }, true],
    ['/', { json: 'database = "ok"' }, false],
    ['/', { keyword: 'failing', invertKeyword: true }, false],
    ['/key', { keyword: 'Welcome', headers }, false],
    ['/portal', { status: [200, 302] }, true],
  ]) {
    const { inside, outside } = await judge(port, path, settings)
    assert.equal(
      [inside === 'passes', outside === 'ok'],
      [passes, passes],
      JSON.stringify([path, settings]),
    )
  }
  assert.not.match(commandLines.join(), /ret\b|JARVIS_INPUT/)
})

test('a question that cannot be asked proves nothing', async () => {
  const port = await serve()
  const withoutCurl = { exec: async () => ({ code: 69, stdout: '' }) }
  assert.is((await judge(port, '/', {}, withoutCurl)).inside, 'starts')
  assert.is((await judge(port, '/', { lacksSecrets: true })).inside, 'starts')
})

test('a proxy that cannot reach another machine has not failed, but one that lacks its own application has', async () => {
  const addresses = { 1: '192.0.2.1', 2: '192.0.2.2' }
  const ports = [{ port: 80, protocol: 'tcp' }]
  const http = 'http://wiki.test/'
  const check = checkOf({ name: 'a', guest: '1', http, timeoutSeconds: 10 }, 'added')
  for (const [host, hasDocker, status, wanted] of [
    ['192.0.2.2', true, 502, 'starts'],
    ['nas', false, 502, 'starts'],
    ['nas', false, 500, 'HTTP 500'],
    ['wiki', true, 502, 'HTTP 502'],
    ['127.0.0.1', false, 502, 'HTTP 502'],
    ['192.0.2.1', false, 502, 'HTTP 502'],
  ]) {
    const site = {
      addressOf: (vmid: number) => addresses[vmid],
      cluster: { snapshot: () => ({ guests: [{ vmid: 1 }, { vmid: 2 }] }) },
      readVirtualHosts: async () => [{ name: 'wiki.test', upstream: { host, port: 3000 } }],
      insideOf: () => ({ ports }),
      hasDocker: () => hasDocker,
    }
    const ssh = { exec: async () => ({ code: 0, stdout: `page \nfound ${status} 0.1 0.1 0\n` }) }
    const verdict = await askCheck({ ssh, site, copy: { kind: 'lxc' } }, { check }, { ports })
    assert.is(verdict.text ?? verdict, wanted, host)
  }
})

test.run()
