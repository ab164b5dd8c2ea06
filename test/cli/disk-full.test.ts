import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, openSync, rmSync, writeSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import * as assert from 'uvu/assert'
import { minutes } from '../../lib/base/clock.ts'
import { alice } from '../support/cast.ts'
import { suiteNeeding } from '../support/requirements.ts'
import { until } from '../support/until.ts'
import { demoEnv, launch, run, withFolder } from './driver.ts'

/** Mounts a file system of 6 MB at `folder`; returns whether that was allowed. */
const mount = (folder: string) =>
  spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=6m', 'jarvis-test', folder]).status === 0
const unmount = (folder: string) => void spawnSync('umount', [folder])

const canMount = await withFolder((folder) => {
  const isAllowed = mount(folder)
  if (isAllowed) unmount(folder)
  return isAllowed
})
const full = suiteNeeding('disk full', canMount ? undefined : 'needs root and mount(8)')

/** Fills the disk to the last byte. */
const fill = (file: string) => {
  const fd = openSync(file, 'w')
  for (const size of [65_536, 4096, 64, 1]) {
    const block = Buffer.alloc(size, 1)
    try {
      for (;;) writeSync(fd, block)
    } catch {}
  }
  closeSync(fd)
}

/** Waits for the banner. The feed mentions the full disk as well, so only the alert on top counts. */
const hasBanner = (page: string) => /role="alert"[^>]*>[^<]*disk is full/i.test(page)

full('a full disk: a banner appears, reads work, writes are refused, and it recovers', () =>
  withFolder(async (folder) => {
    assert.ok(mount(folder))
    const env = demoEnv(folder)
    const child = launch(['serve', '--json'], env)
    try {
      const { url, token } = JSON.parse(await child.said(/^\{.*\}$/m))
      // The first use of a token is recorded, which a full disk refuses; reading must still work.
      const fresh = (await run(['token', 'create', '--name', 'new', '--scope', 'view'], { env }))
        .out
      const get = (path: string, accept: string) =>
        fetch(url + path, { headers: { authorization: `Bearer ${token}`, accept } })
      await until(
        async () => /Home/.test(await (await get('/f/nodes.txt', 'text/plain')).text()),
        'a snapshot',
      )

      fill(join(folder, 'ballast'))
      const refused = await run(['token', 'create', '--name', 'late', '--scope', 'view'], { env })
      assert.is(refused.code, 1)
      assert.match(refused.err, 'own disk is full')

      await until(async () => {
        const page = await get('/f/guests', 'text/html')
        assert.is(page.status, 200)
        return hasBanner(await (await get('/', 'text/html')).text())
      }, 'the banner')
      assert.is((await get('/f/guests.json', '*/*')).status, 200)
      assert.is((await get('/api/state', '*/*')).status, 200)
      const bearer = { authorization: `Bearer ${fresh}` }
      assert.is((await fetch(`${url}/api/state`, { headers: bearer })).status, 200)
      const ready = await get('/readyz', 'application/json')
      assert.is(ready.status, 503)
      assert.match(await ready.text(), 'disk is full')
      const told = JSON.parse((await run(['status', '--json'], { env })).out)
      assert.match(told.failure.join(' '), 'disk is full')

      rmSync(join(folder, 'ballast'))
      const again = await run(['token', 'create', '--name', 'late', '--scope', 'view'], { env })
      assert.is(again.code, 0, again.err)
      await until(async () => {
        return !hasBanner(await (await get('/', 'text/html')).text())
      }, 'no banner')
      child.process.kill('SIGTERM')
      assert.is((await child.ended).code, 0)
    } finally {
      child.process.kill('SIGKILL')
      await child.ended
      unmount(folder)
    }
  }),
)

type Served = { url: string; folder: string; env: Record<string, string>; stop(): Promise<unknown> }

/** Runs the demo on a small disk, with an account for Alice. */
const withServer = (work: (served: Served) => Promise<void>) =>
  withFolder(async (folder) => {
    assert.ok(mount(folder))
    const env = demoEnv(folder)
    const child = launch(['serve', '--json'], env)
    const end = (signal: NodeJS.Signals) => {
      child.process.kill(signal)
      return child.ended
    }
    try {
      const { url } = JSON.parse(await child.said(/^\{.*\}$/m))
      await run(['user', 'add', alice.name], { env, piped: alice.password })
      await work({ url, folder, env, stop: () => end('SIGTERM') })
    } finally {
      await end('SIGKILL')
      unmount(folder)
    }
  })

const post = (url: string, path: string, form: Record<string, string>, cookie = '') =>
  fetch(url + path, {
    method: 'POST',
    body: new URLSearchParams(form),
    headers: { origin: url, cookie, accept: 'text/html' },
    redirect: 'manual',
  })
const cookieOf = (login: Response) => (login.headers.getSetCookie()[0] ?? '').split(';')[0]!

full('on a full disk people log in, alerts leave, refusals name it, and a backup succeeds', () =>
  withServer(async ({ url, folder, env, stop }) => {
    const subjects: string[] = []
    const hook = createServer(async (request, response) => {
      const { subject, topic } = (await json(request)) as { subject: string; topic: string }
      // The daily report comes at its hour, whatever the test does.
      if (topic !== 'report') subjects.push(subject)
      response.writeHead(200, { connection: 'close' }).end()
    })
    await once(hook.listen(0, '127.0.0.1').unref(), 'listening')
    const { password } = alice
    const cookie = cookieOf(await post(url, '/login', { password }))
    const send = (path: string, form: Record<string, string>) => post(url, path, form, cookie)
    const secret = `http://127.0.0.1:${(hook.address() as AddressInfo).port}/`
    await send('/settings/alerts', { kind: 'webhook', name: 'hook', secret, password })
    await send('/lab/scenarios/node-down', { on: '1', target: 'agent1' })

    fill(join(folder, 'ballast'))
    for (const typed of ['a wrong one', password, password]) {
      const login = await post(url, '/login', { password: typed })
      const isRight = typed === password
      assert.is(login.status, isRight ? 303 : 401)
      const headers = { cookie: cookieOf(login) }
      if (isRight) assert.match(await (await fetch(`${url}/settings`, { headers })).text(), 'alice')
    }
    for (const [path, form, status] of [
      // Writing a file is an action, which is refused when it cannot be recorded.
      ['/environments', { name: 'blog', extends: 'dev-web' }, 503],
      ['/chat', { text: 'status' }, 507],
    ] as const) {
      const refused = await send(path, form)
      assert.is(refused.status, status, path)
      assert.match(await refused.text(), 'own disk is full')
    }
    await until(() => subjects.length >= 2, 'two alerts', minutes(2))
    assert.is(subjects[0], 'Jarvis cannot save anything')
    assert.match(subjects[1]!, /^agent1 /)

    const beside = await run(['backup', join(folder, 'copy.db')], { env })
    assert.match(beside.err, /the disk of .* is full.*more free space/s)
    await withFolder(async (elsewhere) => {
      const file = join(elsewhere, 'copy.db')
      const backup = await run(['backup', file], { env })
      assert.is(backup.code, 0, backup.err)
      assert.ok(existsSync(file))
    })
    await stop()
    fill(join(folder, 'more ballast'))
    const again = launch(['serve'], env)
    await again.ended
    assert.match(again.err(), 'own disk is full', again.err())
    assert.not.match(again.err(), 'chown')
    hook.close()
  }),
)

full.run()
