import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import type { Db } from '../../../lib/base/db/db.ts'
import { AppError } from '../../../lib/base/errors.ts'
import { createBus, type News } from '../../../lib/base/event-bus.ts'
import type { Events } from '../../../lib/base/events/types.ts'
import { silentLog } from '../../../lib/base/log.ts'
import { MAX_LOG } from '../../../lib/jobs/job-log.ts'
import { createJobs, type Jobs } from '../../../lib/jobs/jobs.ts'
import { defineJob, type JobKind, type JobStep } from '../../../lib/jobs/types.ts'
import { createAuditLog } from '../../../lib/safety/audit/audit-log.ts'
import { createKillSwitch } from '../../../lib/safety/kill-switch.ts'
import { fakeClock } from '../../support/clock.ts'
import { openTestDb } from '../../support/database.ts'

const alice = { kind: 'person', name: 'alice', scope: 'admin', from: '10.0.0.7' } as const

type Input = { guest: number }
type Step = JobStep<Input>
const kindOf = (steps: Step[], more: Partial<JobKind<Input>> = {}): JobKind<Input> =>
  defineJob<Input>({
    kind: 'test',
    target: ({ guest }) => `guest/${guest}`,
    title: ({ guest }) => `Repair of ${guest}`,
    steps: () => steps,
    ...more,
  })

/** After `kill`, a server can no longer write, as if its process were gone. */
const killable = (db: Db) => {
  let isDead = false
  const guarded = <T extends (...args: never[]) => unknown>(work: T) =>
    ((...args: never[]) => {
      if (isDead) throw new Error('killed')
      return work(...args)
    }) as T
  const view: Db = { ...db, file: db.file, run: guarded(db.run), tx: guarded(db.tx) }
  return {
    db: view,
    kill() {
      isDead = true
    },
  }
}

const open = async () => {
  const clock = fakeClock()
  const db = await openTestDb()
  const heard: News<Events>[] = []
  const bus = createBus<Events>((_, error) => {
    throw error
  })
  bus.onAny((news) => void heard.push(news))
  const auditLog = createAuditLog({ db, clock })
  const stop = createKillSwitch({ db, clock, log: silentLog, bus })
  const servers: Jobs[] = []
  const start = (kind: JobKind<Input>, onDb: Db = db) => {
    const jobs = createJobs({ db: onDb, clock, log: silentLog, bus, auditLog, stop })
    jobs.register(kind)
    servers.push(jobs)
    return jobs
  }
  const close = () => {
    for (const jobs of servers) jobs.close()
    db.close()
  }
  return { clock, db, stop, heard, start, close }
}

const jobs = suite<{ t: Awaited<ReturnType<typeof open>> }>('jobs')
jobs.before.each(async (context) => {
  context.t = await open()
})
jobs.after.each(({ t }) => t.close())

/** A step that has its effect on `world` after one second. */
const stepOn = (
  world: string[],
  name: string,
  clock: { after(ms: number, work: () => void): unknown },
) =>
  ({
    name,
    isDone: () => world.includes(name),
    run: ({ log }) =>
      new Promise<string>((done) => {
        log(`${name} …`)
        clock.after(1000, () => {
          world.push(name)
          done(`${name} ended`)
        })
      }),
  }) satisfies Step

jobs('runs the steps in order and keeps what happened', async ({ t }) => {
  const world: string[] = []
  const steps = ['create', 'start'].map((name) => stepOn(world, name, t.clock))
  const kind = kindOf(steps)
  const server = t.start(kind)
  const { id } = server.start(kind, { guest: 303 }, alice)
  assert.throws(() => server.start(kind, { guest: 303 }, alice), /Repair of 303 is still running/)
  await t.clock.advance(seconds(3))
  const job = server.find(id)!
  assert.equal([job.state, job.text, job.by.name], ['done', 'start ended', 'alice'])
  assert.equal(
    job.steps.map((s) => [s.name, s.state, s.attempt]),
    [
      ['create', 'done', 1],
      ['start', 'done', 1],
    ],
  )
  assert.is(server.log(id).text, '== create\ncreate …\n== start\nstart …\n')
  assert.equal(
    t.heard.map((n) => n.kind),
    ['job.started', 'job.ended'],
  )
  assert.throws(() => server.retry(id, alice), /is done/)
})

jobs('a failed step is tried again, or skipped where that is allowed', async ({ t }) => {
  let tries = 0
  const failing: Step = {
    name: 'copy',
    canSkip: true,
    async run({ attempt, saved, save }) {
      assert.is(saved, undefined)
      save({ attempt })
      tries += 1
      if (tries < 3) throw new AppError('failed', 'no space', { next: 'Free some.' })
    },
  }
  const world: string[] = []
  const kind = kindOf([stepOn(world, 'first', t.clock), failing])
  const server = t.start(kind)
  const { id } = server.start(kind, { guest: 1 }, alice)
  await t.clock.advance(seconds(2))
  assert.equal([server.find(id)!.state, server.find(id)!.text], ['failed', 'no space Free some.'])
  server.retry(id, alice)
  await t.clock.advance(0)
  assert.equal([server.find(id)!.state, tries, world], ['failed', 2, ['first']])
  server.skip(id, alice)
  await t.clock.advance(0)
  assert.equal([server.find(id)!.state, tries], ['done', 2])
  assert.is(server.find(id)!.steps[1]!.text, 'skipped by alice')
})

jobs('a stored step shows its current title, and resumes by its name or title', async ({ t }) => {
  const run = () => Promise.reject(new AppError('failed', 'no space'))
  const before = kindOf([{ name: 'Mark it', run }])
  const { id } = t.start(before).start(before, { guest: 1 }, alice)
  await t.clock.advance(0)
  const server = t.start(kindOf([{ name: 'Mark it', title: 'Add the tag', run }]))
  for (const from of ['Mark it', 'Add the tag']) {
    server.retry(id, alice, from)
    await t.clock.advance(0)
  }
  const { name, title, attempt } = server.list()[0]!.steps[0]!
  assert.equal([name, title, attempt], ['Mark it', 'Add the tag', 3])
  assert.match(server.log(id, 0).text, '== Add the tag')
  const unfit = kindOf([], { steps: () => JSON.parse('') })
  assert.is(t.start(unfit).find(id)!.steps[0]!.name, 'Mark it')
})

jobs(
  'cancel, STOP and time limits end a step that ignores its signal within a second',
  async ({ t }) => {
    const deaf: Step = { name: 'hang', timeoutMs: minutes(1), run: () => new Promise(() => {}) }
    const kind = kindOf([deaf])
    const server = t.start(kind)
    const endOf = async (work: (id: number) => void, ms: number) => {
      const { id } = server.start(kind, { guest: 1 }, alice)
      await t.clock.advance(10)
      work(id)
      await t.clock.advance(ms)
      const { state, text } = server.find(id)!
      return `${state}: ${text}`
    }
    assert.match(
      await endOf((id) => server.cancel(id, alice), 1000),
      /^cancelled: alice cancelled it/,
    )
    assert.match(await endOf(() => undefined, minutes(1) + 1000), /^failed: "hang" has not ended/)
    const stopped = await endOf(() => void t.stop.press({ by: 'bob', from: '' }), 1000)
    assert.match(stopped, /^cancelled: bob pressed STOP/)
    assert.throws(() => server.start(kind, { guest: 1 }, alice), /bob pressed STOP/)
  },
)

jobs(
  'after a restart, a step that cannot tell whether it had an effect is left to a person',
  async ({ t }) => {
    const runs: number[] = []
    const blind: Step = {
      name: 'send',
      run: ({ attempt }) => {
        runs.push(attempt)
        return attempt === 1 ? new Promise(() => {}) : Promise.resolve('sent')
      },
    }
    const kind = kindOf([blind])
    const first = t.start(kind)
    const { id } = first.start(kind, { guest: 1 }, alice)
    await t.clock.advance(0)
    first.close()
    const second = t.start(kind)
    second.recover()
    await t.clock.advance(0)
    assert.equal([second.find(id)!.state, runs], ['failed', [1]])
    assert.match(second.find(id)!.text ?? '', 'The server stopped during "send".')
    second.retry(id, alice)
    await t.clock.advance(0)
    assert.equal([second.find(id)!.text, runs], ['sent', [1, 2]])
  },
)

jobs('after a restart, the state is read until the cluster answers', async ({ t }) => {
  let asked = 0
  const step: Step = {
    name: 'start',
    isDone() {
      asked += 1
      if (asked < 4) throw new AppError('unreachable', 'No node answers.')
      return true
    },
    run: () => new Promise(() => {}),
  }
  const kind = kindOf([step])
  const first = t.start(kind)
  const { id } = first.start(kind, { guest: 1 }, alice)
  await t.clock.advance(0)
  first.close()
  const second = t.start(kind)
  second.recover()
  await t.clock.advance(seconds(10))
  assert.equal([second.find(id)!.state, asked], ['done', 4])
})

jobs('fifty kills at any moment lead to the same end as none', async ({ t }) => {
  const world: string[] = []
  const names = ['plan', 'create', 'configure', 'start', 'check']
  const kind = kindOf(names.map((name) => stepOn(world, name, t.clock)))
  let { db, kill } = killable(t.db)
  let server = t.start(kind, db)
  const { id } = server.start(kind, { guest: 1 }, alice)
  for (let n = 0; n < 50; n++) {
    await t.clock.advance((n * 97) % 210)
    kill()
    ;({ db, kill } = killable(t.db))
    server = t.start(kind, db)
    server.recover()
  }
  await t.clock.advance(minutes(1))
  assert.is(server.find(id)!.state, 'done')
  assert.equal([...new Set(world)], names)
})

jobs('a log of 20 MB keeps its beginning and end, and is read in pieces', async ({ t }) => {
  const line = `${'x'.repeat(98)}😀`
  const flood: Step = {
    name: 'flood',
    async run({ log }) {
      for (let n = 0; n < 200; n++) log(`${line.repeat(1000)}\u001b[31m${n}`)
    },
  }
  const kind = kindOf([flood])
  const server = t.start(kind)
  const { id } = server.start(kind, { guest: 1 }, alice)
  await t.clock.advance(0)
  const size = server.find(id)!.logSize
  const { from, text } = server.log(id)
  assert.ok(size > 20_000_000)
  const [note, left] = /\n\[(\d+) characters of the log are left out here\]\n/.exec(text)!
  assert.ok(text.length <= MAX_LOG + 200_000)
  assert.equal([from, text.length - note.length + Number(left)], [0, size])
  assert.match(text.slice(0, 200_000), 'x😀0\n')
  assert.match(text, /x😀199\n$/)
  assert.not.match(text, '\ufffd')
  assert.equal(server.log(id, size - 4), { from: size - 4, text: '199\n' })
})

jobs.run()
