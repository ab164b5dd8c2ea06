/** Terminals when something else goes wrong at the same moment; the host is played. */

import { EventEmitter } from 'node:events'
import { PassThrough } from 'node:stream'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Db } from '../../../../lib/base/db/db.ts'
import { AppError } from '../../../../lib/base/errors.ts'
import { silentLog } from '../../../../lib/base/log.ts'
import type { PtyEnd, Ssh } from '../../../../lib/cluster/ssh/ssh.ts'
import { createTerminals } from '../../../../lib/workspaces/terminals/terminals.ts'
import { fakeClock } from '../../../support/clock.ts'
import { until } from '../../../support/until.ts'
import { stage } from '../../cluster/ssh/ssh-client.ts'

const faults = suite('terminals and faults')
const alice = { name: 'alice', from: '192.0.2.7' }

type Host = {
  /** What the host says to a script. */
  says(script: string): string | Promise<string>
  /** Hosts that are in the configuration. */
  hosts?: { name: string }[]
  /** The client of tmux draws only when the test says so. */
  isSlow?: boolean
}

const setUp = async ({ says, hosts = [{ name: 'nas' }], isSlow }: Host) => {
  const s = await stage({ hosts: {}, identity: {} })
  const scripts: string[] = []
  let isFull = false
  const db: Db = {
    ...s.db,
    run(sql, values) {
      if (isFull && /^\s*update terminals/.test(sql)) throw new Error('database or disk is full')
      return s.db.run(sql, values)
    },
  }
  const ptys: { end(how?: Partial<PtyEnd>): void; draw(): void; closed: boolean }[] = []
  const frames: string[] = []
  const ssh = {
    hosts: () =>
      hosts.map(({ name }) => ({ name, aliases: [], address: name, port: 22, user: '' })),
    async exec(host: string, script: string) {
      if (!hosts.some((h) => h.name === host)) throw new AppError('not-found', `No host ${host}.`)
      scripts.push(script)
      return { stdout: await says(script), stderr: '', code: 0, lost: false, timedOut: false }
    },
    async pty() {
      let tell: (end: PtyEnd) => void = () => {}
      const ended = new Promise<PtyEnd>((done) => {
        tell = done
      })
      const stream = new PassThrough()
      const one = {
        closed: false,
        draw: () => void stream.write('prompt'),
        end: (how = {}) => tell({ code: 0, signal: null, lost: false, ...how }),
      }
      ptys.push(one)
      if (!isSlow) one.draw()
      const close = () => {
        one.closed = true
        one.end()
      }
      return { stream, ended, resize() {}, close }
    },
  } as unknown as Ssh
  const clock = fakeClock()
  const terminals = createTerminals({
    ssh,
    db,
    clock,
    log: silentLog,
    auditLog: { write: () => 1 } as never,
    clusterState: () => ({ nodes: [], guests: [] }) as never,
    hasSshKey: true,
  })
  const news = new EventEmitter()
  const ends: number[] = []
  const wire = {
    send: (frame: Uint8Array) => void frames.push(Buffer.from(frame).toString()),
    close(code: number) {
      ends.push(code)
      news.emit('end')
    },
    pause() {},
    resume() {},
  }
  const visit = {
    who: 'alice',
    from: '192.0.2.7',
    mode: 'work' as const,
    cols: 80,
    rows: 24,
    socket: wire,
  }
  return {
    terminals,
    hosts,
    scripts,
    ptys,
    frames,
    clock,
    ends,
    look: (id: string) => terminals.attach(id, visit),
    fillDisk: () => {
      isFull = true
    },
    close() {
      terminals.close()
      s.close()
    },
  }
}

faults('a shell that ends while the disk is full ends its viewers, not the server', async () => {
  for (const [prepared, isThere] of [
    ['none', ''],
    ['made', 'gone'],
    ['made', 'had'],
  ]) {
    const t = await setUp({
      says: (script) => (/start-server/.test(script) ? prepared! : isThere!),
    })
    const { id } = t.terminals.open('host/nas', alice)
    t.look(id)
    await until(() => t.terminals.find(id).way !== undefined, 'it is open')
    t.fillDisk()
    t.ptys[0]!.end()
    await until(() => t.ends.length === 1, 'it is told')
    assert.ok(t.ends[0] === 4410 || t.ends[0] === 4411, `${t.ends[0]}`)
    t.close()
  }
})
faults('one is open only when tmux has attached, because the tabs need its session', async () => {
  const t = await setUp({ says: () => 'made', isSlow: true })
  t.look(t.terminals.open('host/nas', alice).id)
  await until(() => t.ptys.length === 1, 'tmux is started')
  await new Promise((done) => setImmediate(done))
  assert.not.match(t.frames.join(), '"open"')
  t.ptys[0]!.draw()
  await until(() => /"open".*prompt/s.test(t.frames.join()), 'it is open')
  t.close()
})
faults('a client of tmux that never draws is closed when its viewer has left', async () => {
  const t = await setUp({ says: () => 'made', isSlow: true })
  const viewer = t.look(t.terminals.open('host/nas', alice).id)
  await until(() => t.ptys.length === 1, 'tmux is started')
  await new Promise((done) => setImmediate(done))
  viewer.leave()
  await t.clock.advance(10_000)
  await until(() => t.ptys[0]!.closed, 'it is closed')
  t.close()
})
faults('one that is ended while it is being opened leaves no shell on the host', async () => {
  let answer: (words: string) => void = () => {}
  const t = await setUp({
    says: (script) =>
      /start-server/.test(script)
        ? new Promise<string>((done) => {
            answer = done
          })
        : '',
  })
  const { id } = t.terminals.open('host/nas', alice)
  t.look(id)
  await until(() => t.scripts.length === 1, 'it is asked for')
  await t.terminals.end(id, alice)
  answer('made')
  await until(() => t.scripts.some((s) => /kill-window/.test(s)), 'it is ended')
  assert.equal([t.ptys.length, t.ends], [0, [4410]])
  assert.is(t.terminals.find(id).way, undefined)
  t.close()
})
faults('likewise where the server would have kept it', async () => {
  let answer: (words: string) => void = () => {}
  const t = await setUp({
    says: () =>
      new Promise<string>((done) => {
        answer = done
      }),
  })
  const { id } = t.terminals.open('host/nas', alice)
  t.look(id)
  await until(() => t.scripts.length === 1, 'it is asked for')
  await t.terminals.end(id, alice)
  answer('none')
  await new Promise((done) => setImmediate(done))
  assert.is(t.ptys.length, 0)
  t.close()
})
faults('one whose host is no longer in the configuration can be ended all the same', async () => {
  const t = await setUp({ says: () => 'made' })
  const { id } = t.terminals.open('host/nas', alice)
  t.look(id)
  await until(() => t.terminals.find(id).way === 'tmux', 'it is open')
  t.hosts.length = 0
  await t.terminals.end(id, alice)
  assert.equal(t.terminals.list(), [])
  t.close()
})

faults.run()
