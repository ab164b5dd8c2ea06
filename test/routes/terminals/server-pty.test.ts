/** Terminals on a host without tmux: this server keeps their screen. */
import * as assert from 'uvu/assert'
import { paths } from '../../../lib/base/urls.ts'
import { noSshd, type Sshd } from '../../sshd/servers.ts'
import { suiteNeeding } from '../../support/requirements.ts'
import type { ServedJarvis } from '../../support/served-jarvis.ts'
import { ask, connect, open, openTerminals } from '../../support/terminals.ts'

type World = { jarvis: ServedJarvis; sshd: Sshd }
const kept = suiteNeeding<World>('terminals without tmux', noSshd())
kept.before(async (t) => {
  Object.assign(t, await openTerminals({ tmux: false }))
})
kept.after(async ({ jarvis, sshd }) => {
  await jarvis?.close()
  await sshd?.stop()
})
const get = (jarvis: ServedJarvis, path: string, accept = 'text/html') =>
  fetch(jarvis.url + path, { headers: { cookie: `jv_session=${jarvis.cookie.value}`, accept } })

kept('shell, screen and scrollback survive a closed browser', async ({ jarvis }) => {
  const id = await open(jarvis)
  const first = await connect(jarvis, id)
  await first.isOpen()
  assert.ok(first.meta.some((m) => m.way === 'kept'))
  first.type('MARK=$((6*7)); seq 1 200; echo mark-$MARK\r')
  await first.says('mark-42')
  await first.close()
  const second = await connect(jarvis, id, { cols: 100, rows: 30 })
  await second.isOpen()
  await second.says('mark-42')
  assert.match(second.text(), /\b3\r\n4\r\n5\b/)
  second.forget()
  second.type('echo still-$MARK; stty size\r')
  await second.says('still-42')
  await second.says('30 100')
  await second.close()
  assert.match(await (await get(jarvis, paths.terminalText(id))).text(), /mark-42/)
})
kept('a watcher sees the screen, and input from that page is ignored', async ({ jarvis }) => {
  const id = await open(jarvis)
  const worker = await connect(jarvis, id, { cols: 90, rows: 30 })
  await worker.isOpen()
  const watcher = await connect(jarvis, id, { mode: 'watch', cols: 40, rows: 10 })
  await watcher.isOpen()
  watcher.type('echo from-the-watcher\r')
  watcher.resize(40, 10)
  // Frames are processed in order: this answer follows the effect of the earlier ones.
  watcher.frame(3, Buffer.alloc(0))
  await watcher.until('a pong', () => watcher.pongs() === 1)
  worker.type('echo from-$((1+1))-worker; stty size\r')
  await watcher.says('from-2-worker')
  await worker.says('30 90')
  assert.not.match(worker.text(), /from-the-watcher/)
  await worker.close()
  await watcher.close()
})
kept(
  'the badge says that the terminal ends with the server, and offers tmux',
  async ({ jarvis }) => {
    const id = await open(jarvis)
    // Whether tmux is there is still unknown: the page shows the offer together with the badge.
    const first = await (await get(jarvis, paths.terminal(id))).text()
    assert.match(first, /<form id="offer" hidden [^>]*>.*Install tmux on pve/s)
    const line = await connect(jarvis, id)
    await line.isOpen()
    await line.close()
    const page = await (await get(jarvis, paths.terminal(id))).text()
    assert.match(page, /ends when Jarvis stops/)
    assert.match(page, /<form id="offer" method[^>]*>.*Install tmux on pve/s)
  },
)
kept(
  'a query of a program to its terminal is answered once, also without a viewer',
  async ({ jarvis }) => {
    const line = await connect(jarvis, await open(jarvis))
    await line.isOpen()
    line.type("stty raw -echo; printf '\\033[5n'; head -c 4 | od -c | head -1; stty sane\r")
    await line.says('033   [   0   n')
    await line.close()
  },
)
kept(
  'a viewer that does not read delays neither the other viewer nor the shell, and is redrawn',
  async ({ jarvis }) => {
    const id = await open(jarvis)
    const [slow, quick] = [await connect(jarvis, id, { deaf: true }), await connect(jarvis, id)]
    await slow.isOpen()
    await quick.isOpen()
    quick.type("seq 1 400000; echo do''ne\r")
    await quick.says('done', 60_000)
    assert.ok(slow.bytes() < 400 * 1024, `${slow.bytes()} bytes`)
    slow.forget()
    slow.frame(2, Buffer.from([0xff, 0xff, 0xff, 0xff]))
    await slow.says('done')
    assert.ok(slow.meta.filter((m) => m.reset).length >= 2)
    await slow.close()
    await quick.close()
  },
)
kept(
  'a single viewer that does not read pauses the shell; Ctrl-C works at once',
  async ({ jarvis }) => {
    const line = await connect(jarvis, await open(jarvis), { deaf: true })
    await line.isOpen()
    line.type('yes | head -c 50000000\r')
    await line.until('it is full', () => line.bytes() > 250 * 1024)
    line.type('\x03')
    line.type("echo af''ter\r")
    // The viewer reads again: only now the rest arrives, and it is little.
    line.frame(2, Buffer.from([0xff, 0xff, 0xff, 0xff]))
    const again = setInterval(() => line.ack(), 20)
    await line.says('after', 30_000)
    clearInterval(again)
    assert.ok(line.bytes() < 8_000_000, `${line.bytes()} bytes`)
    await line.close()
  },
)
kept('installing tmux is an action: refused while STOP is pressed', async ({ jarvis }) => {
  await ask(jarvis, paths.stop())
  const refused = await ask(jarvis, paths.tmuxInstall(), { node: 'pve' })
  assert.is(refused.status, 503)
  await ask(jarvis, paths.stopRelease())
  // The package list has tmux, but the download fails: the error is reported, not a success.
  const done = await ask(jarvis, paths.tmuxInstall(), { node: 'pve' })
  assert.match(await done.text(), /tmux on pve is not installed|apt-get/)
})
kept('the terminal ends with the server, and says so afterwards', async ({ jarvis }) => {
  const id = await open(jarvis)
  const line = await connect(jarvis, id)
  await line.isOpen()
  await jarvis.restart()
  await line.ends()
  assert.is(line.end()?.code, 1001)
  const page = await get(jarvis, paths.terminal(id), 'application/json')
  assert.is(page.status, 404)
  assert.match(await page.text(), /ended when Jarvis was restarted/)
})
kept.run()
