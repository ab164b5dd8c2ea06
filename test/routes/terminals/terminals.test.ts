/** Terminals on a real sshd with a real tmux. */

import { createHash, randomBytes } from 'node:crypto'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import * as assert from 'uvu/assert'
import { WebSocket } from 'ws'
import { type Clock, systemClock } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { AuditRow } from '../../../lib/safety/audit/audit-log.ts'
import type { Sshd } from '../../sshd/servers.ts'
import { alice, bob } from '../../support/cast.ts'
import { suiteNeeding } from '../../support/requirements.ts'
import type { ServedJarvis } from '../../support/served-jarvis.ts'
import {
  ask,
  connect,
  noTerminals,
  open,
  openTerminals,
  socketHeaders,
  socketUrl,
  ticketFor,
} from '../../support/terminals.ts'
import { until } from '../../support/until.ts'

/** Real time, plus what a test adds. */
let passed = 0
const clock: Clock = { ...systemClock, now: () => Date.now() + passed }

type World = { jarvis: ServedJarvis; sshd: Sshd }
const terminals = suiteNeeding<World>('terminals', noTerminals())
terminals.before(async (t) => {
  Object.assign(t, await openTerminals({ clock }))
})
terminals.after(async ({ jarvis, sshd }) => {
  await jarvis?.close()
  await sshd?.stop()
})

const refusalOf = (url: string, headers: Record<string, string>) =>
  new Promise<number | 'open'>((done) => {
    const socket = new WebSocket(url, { headers })
    socket.on('error', () => {})
    socket.once('unexpected-response', (_, response) => {
      done(response.statusCode ?? 0)
      socket.terminate()
    })
    socket.once('open', () => {
      done('open')
      socket.terminate()
    })
  })
const textOf = async (jarvis: ServedJarvis, id: string) =>
  (
    await fetch(jarvis.url + paths.terminalText(id), {
      headers: { cookie: `jv_session=${jarvis.cookie.value}` },
    })
  ).text()

terminals(
  'a shell survives its browser and the server, and continues in another size',
  async ({ jarvis }) => {
    const id = await open(jarvis)
    const desk = await connect(jarvis, id)
    await desk.isOpen()
    desk.type('MARK=kept-$((6*7)); echo $MARK; for i in 1 2 3; do echo line-$i; done\r')
    await desk.says('line-3')
    await desk.close()
    await jarvis.restart()
    const phone = await connect(jarvis, id, { cols: 44, rows: 20 })
    await phone.isOpen()
    await phone.says('line-3')
    phone.forget()
    phone.type('echo again-$MARK; stty size\r')
    await phone.says('again-kept-42')
    await phone.says('20 44')
    await phone.close()
    assert.match(await textOf(jarvis, id), /kept-42\nline-1\nline-2\nline-3/)
  },
)
terminals(
  'a stopped server tells the socket and logs who left; tmux continues',
  async ({ jarvis }) => {
    const id = await open(jarvis)
    const line = await connect(jarvis, id)
    await line.isOpen()
    await jarvis.restart()
    await line.ends()
    assert.is(line.end()?.code, 1001)
    const left = (await jarvis.auditLog()).find((r) => r.args?.terminal === id)
    assert.equal([left?.what, left?.who], ['terminal.leave', 'alice'])
    const back = await connect(jarvis, id)
    await back.isOpen()
    await back.close()
  },
)

terminals(
  'without a cookie, from another site, with a used ticket or with a token no socket opens',
  async ({ jarvis }) => {
    const id = await open(jarvis)
    const at = async () => socketUrl(jarvis, id, await ticketFor(jarvis, id))
    assert.is(await refusalOf(await at(), { origin: jarvis.url }), 401)
    assert.is(
      await refusalOf(await at(), socketHeaders(jarvis, { origin: 'https://evil.example' })),
      403,
    )
    assert.is(await refusalOf(await at(), { cookie: socketHeaders(jarvis).cookie }), 403)
    const once = await at()
    const first = new WebSocket(once, { headers: socketHeaders(jarvis) })
    await new Promise((done) => first.once('open', done))
    assert.is(await refusalOf(once, socketHeaders(jarvis)), 403)
    first.close()
    const other = socketUrl(jarvis, await open(jarvis), await ticketFor(jarvis, id))
    assert.is(await refusalOf(other, socketHeaders(jarvis)), 403)
    const token = { authorization: `Bearer ${jarvis.token}` }
    assert.is(await refusalOf(await at(), token), 403)
    const listed = await fetch(jarvis.url + paths.terminals(), { headers: token })
    assert.is(listed.status, 403)
  },
)
terminals('an invalid or oversized frame ends the socket, not the server', async ({ jarvis }) => {
  const id = await open(jarvis)
  const strange = await connect(jarvis, id)
  await strange.isOpen()
  strange.frame(9, Buffer.from('what'))
  await strange.ends()
  assert.is(strange.end()?.code, 1003)
  const large = await connect(jarvis, id)
  await large.isOpen()
  large.frame(0, Buffer.alloc(70_000, 0x61))
  await large.ends()
  assert.is(large.end()?.code, 1009)
  const well = await connect(jarvis, id)
  await well.isOpen()
  await well.close()
})
terminals('a watcher sees the screen, and input from that page is ignored', async ({ jarvis }) => {
  const id = await open(jarvis)
  const worker = await connect(jarvis, id, { cols: 90, rows: 30 })
  await worker.isOpen()
  const watcher = await connect(jarvis, id, { mode: 'watch', cols: 40, rows: 10 })
  await watcher.isOpen()
  watcher.type('echo from-the-watcher\r')
  watcher.resize(40, 10)
  watcher.control({ do: 'new' })
  worker.type('echo from-$((1+1))-worker; stty size\r')
  await watcher.says('from-2-worker')
  await worker.says('30 90')
  assert.not.match(await textOf(jarvis, id), /from-the-watcher/)
  const windows = () => worker.meta.findLast((m) => m.windows)?.windows
  worker.control({ do: 'windows' })
  await worker.until('the list', () => windows() !== undefined)
  assert.is(windows()?.length, 1)
  await worker.close()
  await watcher.close()
})
terminals('impossible sizes are ignored; the last valid one stays', async ({ jarvis }) => {
  const line = await connect(jarvis, await open(jarvis))
  await line.isOpen()
  line.resize(0, 0)
  line.resize(65_535, 65_535)
  line.type('stty size\r')
  await line.says('24 80')
  line.resize(100, 40)
  line.resize(0, 0)
  line.forget()
  line.type('until [ "$(stty size)" != "24 80" ]; do sleep 0.05; done; stty size\r')
  await line.says('40 100')
  await line.close()
})
terminals(
  'windows can be created, named, chosen and closed, and every viewer has a current one',
  async ({ jarvis }) => {
    const id = await open(jarvis)
    const [one, two] = [await connect(jarvis, id), await connect(jarvis, id)]
    await one.isOpen()
    await two.isOpen()
    const windows = (line: typeof one) => line.meta.findLast((m) => m.windows)?.windows ?? []
    one.control({ do: 'new' })
    await one.until('two windows', () => windows(one).length === 2)
    const made = windows(one).find((w) => w.active)!
    one.control({ do: 'rename', id: made.id, name: 'größe | ✓ #(id);' })
    await one.until('its name', () => windows(one).some((w) => w.name === 'größe | ✓ (id);'))
    two.control({ do: 'windows' })
    await two.until('the list', () => windows(two).length === 2)
    assert.is(windows(two).find((w) => w.active)?.id === made.id, false)
    one.type('echo only-$((5*5))-here\r')
    await one.says('only-25-here')
    assert.not.match(two.text(), /only-25-here/)
    two.control({ do: 'select', id: made.id })
    await two.says('only-25-here')
    two.control({ do: 'close', id: made.id })
    await two.until('one window', () => windows(two).length === 1)
    await one.close()
    await two.close()
  },
)
terminals('when the shell ends the terminal ends, and says so', async ({ jarvis }) => {
  const id = await open(jarvis)
  const line = await connect(jarvis, id)
  await line.isOpen()
  line.type('exit\r')
  await line.ends()
  assert.is(line.end()?.code, 4410)
  const page = await fetch(jarvis.url + paths.terminal(id), {
    headers: { cookie: `jv_session=${jarvis.cookie.value}`, accept: 'application/json' },
  })
  assert.is(page.status, 404)
})
terminals('a paste of 5 MB arrives completely', async ({ jarvis }) => {
  const line = await connect(jarvis, await open(jarvis))
  await line.isOpen()
  const size = 5_000_000
  const sent = Buffer.from(randomBytes(size / 2).toString('hex'))
  line.type(`stty raw -echo; echo rea''dy; head -c ${size} | sha256sum; stty sane\r`)
  await line.says('ready')
  for (let at = 0; at < size; at += 16_384) line.type(sent.subarray(at, at + 16_384))
  await line.says(createHash('sha256').update(sent).digest('hex'), 60_000)
  await line.close()
})
terminals(
  'invalid bytes and characters split between packets do not end the terminal',
  async ({ jarvis }) => {
    const line = await connect(jarvis, await open(jarvis))
    await line.isOpen()
    // The printf ends an escape sequence that the bytes left open, and resets the screen.
    line.type("head -c 200000 /bin/bash; printf '\\033\\\\\\033c'; echo sur''vived\r")
    await line.says('survived')
    line.control({ do: 'new' })
    await line.until(
      'a window',
      () => (line.meta.findLast((m) => m.windows)?.windows?.length ?? 0) === 2,
    )
    line.type("printf '\\xe2\\x82'; sleep 0.1; printf '\\xac we''ll\\n'\r")
    await line.says('€ well')
    await line.close()
  },
)
terminals('a container is entered through its node, in every window', async ({ jarvis }) => {
  const id = await open(jarvis, 'guest/302')
  const line = await connect(jarvis, id)
  await line.isOpen()
  await line.says('stub pct enter 302')
  line.control({ do: 'new' })
  await line.until('two', () => (line.meta.findLast((m) => m.windows)?.windows?.length ?? 0) === 2)
  await line.close()
})
/** Bytes in use after a garbage collection. */
const heldNow = (): number => {
  setFlagsFromString('--expose-gc')
  runInNewContext('gc')()
  return process.memoryUsage().heapUsed
}
const comeAndGo = async (jarvis: ServedJarvis, id: string, times: number) => {
  for (let n = 0; n < times; n++) {
    const line = await connect(jarvis, id)
    await line.isOpen()
    await line.close()
  }
}
terminals(
  'a hundred reconnects leave no process on the host, no viewer and no memory',
  async ({ jarvis }) => {
    const id = await open(jarvis)
    await comeAndGo(jarvis, id, 20)
    const before = heldNow()
    await comeAndGo(jarvis, id, 100)
    const grown = (heldNow() - before) / 2 ** 20
    console.log(`\nCOUNT a hundred reconnects: ${grown.toFixed(1)} MB grown`)
    assert.ok(grown < 6, `${grown} MB`)
    const line = await connect(jarvis, id)
    await line.isOpen()
    const sessions = `tmux -L jarvis ls -F '#{session_name}' | grep -c '^jarvis-${id}'`
    line.type(`until n=$(${sessions}); [ $n -le 2 ]; do sleep 0.1; done; echo sess''ions=$n\r`)
    await line.says('sessions=2')
    line.type("echo chan''nels=$(pgrep -fc '^tmux .*-L jarvis .*new-session')\r")
    await line.until('one client', () => /channels=[012]\b/.test(line.text()))
    await line.close()
    const list = (await (
      await fetch(jarvis.url + paths.terminals(), {
        headers: { cookie: `jv_session=${jarvis.cookie.value}`, accept: 'application/json' },
      })
    ).json()) as { terminals: { id: string; viewers: number }[] }
    assert.is(list.terminals.find((t) => t.id === id)?.viewers, 0)
  },
)
terminals('twenty terminals on one node work at the same time', async ({ jarvis }) => {
  const ids = await Promise.all(Array.from({ length: 20 }, () => open(jarvis)))
  const lines = []
  for (const id of ids) lines.push(await connect(jarvis, id))
  await Promise.all(lines.map((line) => line.isOpen()))
  for (const [n, line] of lines.entries()) line.type(`echo num''ber-${n}-$((n+${n}))\r`)
  await Promise.all(lines.map((line, n) => line.says(`number-${n}-${n}`)))
  await Promise.all(lines.map((line) => line.close()))
  for (const id of ids) await ask(jarvis, paths.terminalEnd(id))
})
terminals('the audit log has who opened a terminal, where and how long', async ({ jarvis }) => {
  const id = await open(jarvis, 'guest/302')
  const rows = async (what: string) =>
    (await jarvis.auditLog()).filter((r) => r.what === what && r.args?.terminal === id)
  const [opened] = await rows('terminal.open')
  const about = { who: 'alice', from: '127.0.0.1', target: 'guest/302', verdict: 'run' }
  const told = ({ who, from, target, verdict }: AuditRow) => ({ who, from, target, verdict })
  assert.equal(told(opened!), about)
  assert.is((await rows('terminal.attach')).length, 0)
  const worker = await connect(jarvis, id)
  await worker.isOpen()
  const watcher = await connect(jarvis, id, { mode: 'watch' })
  await watcher.isOpen()
  const [came, first] = await rows('terminal.attach')
  assert.equal(told(first!), about)
  assert.equal([first!.args?.mode, came!.args?.mode], ['work', 'watch'])
  assert.is((await rows('terminal.leave')).length, 0)
  passed += 125_000
  await worker.close()
  await until(async () => (await rows('terminal.leave')).length === 1, 'the leave')
  const [left] = await rows('terminal.leave')
  assert.equal(told(left!), about)
  assert.equal([left!.of, left!.outcome, left!.args?.mode], [first!.id, 'done', 'work'])
  assert.match(left!.reason!, /^after 2[\s\u2009]min/)
  await ask(jarvis, paths.terminalEnd(id))
  await watcher.ends()
  await until(async () => (await rows('terminal.leave')).length === 2, 'the other leave')
  assert.is((await rows('terminal.leave'))[0]!.of, came!.id)
  assert.equal(told((await rows('terminal.end'))[0]!), about)
})
terminals('a log-out ends the shells of the session at once', async ({ jarvis }) => {
  const session = { ...jarvis, cookie: await jarvis.logIn() }
  const line = await connect(session, await open(session))
  await line.isOpen()
  await ask(session, paths.logout())
  await line.ends()
  assert.is(line.end()?.code, 4401)
})
terminals(
  'after a log-out, a client that ignores the close frame cannot type',
  async ({ jarvis }) => {
    const session = { ...jarvis, cookie: await jarvis.logIn() }
    const id = await open(session)
    const line = await connect(session, id)
    await line.isOpen()
    line.type('WHO=alice; echo set-$WHO\r')
    await line.says('set-alice')
    line.socket.pause()
    await ask(session, paths.logout())
    line.type('WHO=mallory\r')
    line.socket.resume()
    await line.ends()
    const next = await connect(jarvis, id)
    await next.isOpen()
    next.type('echo is-$WHO-$((6*7))\r')
    await next.says('-42')
    assert.match(next.text(), 'is-alice-42')
    await next.close()
  },
)
terminals('removing an account ends its shells at once', async ({ jarvis }) => {
  const post = (path: string, json: object, cookie = '') =>
    fetch(jarvis.url + path, {
      method: 'POST',
      redirect: 'manual',
      headers: { accept: 'application/json', origin: jarvis.url, cookie },
      body: JSON.stringify(json),
    })
  const hers = `jv_session=${jarvis.cookie.value}`
  const { password } = alice
  const invited = await post(paths.invitations(), { role: 'admin', password }, hers)
  const { url } = (await invited.json()) as { url: string }
  const account = { code: new URL(url).searchParams.get('code'), ...bob }
  const accepted = await post(paths.invitation(), account)
  const [, value = ''] = /^jv_session=([^;]+)/.exec(accepted.headers.getSetCookie()[0]!)!
  const session = { ...jarvis, cookie: { ...jarvis.cookie, value } }
  const line = await connect(session, await open(session))
  await line.isOpen()
  assert.is((await post(paths.userAction(2, 'remove'), { password }, hers)).status, 200)
  await line.ends()
  assert.is(line.end()?.code, 4401)
})
terminals(
  'when the host goes down, the socket reports a lost connection',
  async ({ jarvis, sshd }) => {
    const line = await connect(jarvis, await open(jarvis))
    await line.isOpen()
    await sshd.stop()
    await line.ends()
    assert.is(line.end()?.code, 4502)
    const again = await connect(jarvis, await open(jarvis))
    await again.ends()
    assert.is(again.end()?.code, 4500)
    assert.ok(again.meta.some((m) => m.error))
  },
)
terminals.run()
