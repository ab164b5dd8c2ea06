/** When leases end, and what keeps an environment. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours, minutes } from '../../../../lib/base/clock.ts'
import { createLog } from '../../../../lib/base/log.ts'
import type { AlertMessage } from '../../../../lib/incidents/alerts/types.ts'
import type { EnvironmentUse } from '../../../../lib/workspaces/environments/build/find-use.ts'
import type {
  Environment,
  EnvironmentStore,
} from '../../../../lib/workspaces/environments/build/store.ts'
import { createLeases } from '../../../../lib/workspaces/environments/leases.ts'
import { fakeClock } from '../../../support/clock.ts'
import { settingsOf } from '../../../support/environments.ts'

const leases = suite('leases')

type State = Partial<Environment> & {
  runs?: boolean
  use?: Partial<EnvironmentUse>
  wasReplaced?: boolean
}

const open = (given: State) => {
  const clock = fakeClock()
  const state: State = { runs: true, ...given }
  const environment = {
    ...{ id: 'x', name: 'web', settings: settingsOf('web'), vmid: 400, node: 'pve' },
    ...{ createdAt: clock.now(), readyAt: clock.now(), deletesAtEnd: false },
    ...given,
  } as Environment
  const store = {
    list: () => [environment],
    find: () => environment,
    change: (_id: string, changes: object) => void Object.assign(environment, changes),
  } as unknown as EnvironmentStore
  const made = createLeases({
    ...{ store, clock, log: createLog(clock, { write() {} }) },
    isRunning: () => state.runs,
    isBusy: () => false,
    findUse: async () => ({ now: [], unsaved: [], ...state.use }),
    wasReplaced: async () => state.wasReplaced ?? false,
  })
  const told: string[] = []
  const done: string[] = []
  const act = (word: string) => async () => {
    done.push(word)
    return undefined
  }
  return {
    ...{ clock, state, environment, told, done },
    async after(ms: number) {
      await clock.advance(ms)
      await made.check({
        expire: act('expire'),
        start: act('start'),
        link: (path) => path,
        tell: ({ subject }: AlertMessage) => void told.push(subject),
      })
    },
  }
}

leases('the end of a lease is announced, and comes once', async () => {
  const t = open({})
  t.environment.endsAt = t.clock.now() + hours(4)
  await t.after(hours(1))
  assert.equal([t.told, t.done], [[], []])
  await t.after(hours(1))
  assert.match(t.told.join(), /^The environment web is stopped in 2\sh$/)
  await t.after(hours(2))
  assert.equal(t.done, ['expire'])
  t.state.runs = false
  await t.after(hours(2))
  assert.equal(t.done, ['expire'], 'a stopped environment has nothing left to end')
})

for (const [why, held] of Object.entries({
  'git has unpushed work': { use: { unsaved: ['/home/dev/app'] } },
  'another container has its place': { wasReplaced: true, runs: false },
  'its build failed': { readyAt: undefined },
}))
  leases(`it is kept, and people are told, if ${why}`, async () => {
    const t = open({ deletesAtEnd: true, ...held })
    t.environment.endsAt = t.clock.now() + hours(4)
    await t.after(hours(2))
    await t.after(hours(2))
    assert.equal([t.done, t.environment.deletesAtEnd], [[], false])
    assert.match(t.told[1]!, 'stopped instead of deleted')
  })

leases('a warning that comes late moves the deletion', async () => {
  const t = open({ deletesAtEnd: true })
  t.environment.endsAt = t.clock.now() + hours(72)
  await t.after(hours(100))
  await t.after(hours(23))
  assert.equal([t.told.length, t.done], [1, []])
  await t.after(hours(1))
  assert.equal(t.done, ['expire'])
})

leases('it is not deleted while somebody is logged in', async () => {
  const t = open({ deletesAtEnd: true, use: { now: ['terminal of dev@pts/0'] } })
  t.environment.endsAt = t.clock.now() + hours(4)
  await t.after(hours(3))
  await t.after(hours(2))
  assert.equal(t.done, [])
  t.state.use = {}
  await t.after(minutes(6))
  assert.equal(t.done, ['expire'])
})

leases('a stopped one is started first, so that unpushed work is found', async () => {
  const t = open({ deletesAtEnd: true, runs: false })
  t.environment.endsAt = t.clock.now() + hours(4)
  await t.after(hours(3))
  await t.after(hours(2))
  assert.equal(t.done, ['start'])
})

leases('an idle environment stops, a used one does not', async () => {
  const t = open({ settings: settingsOf('web', { idle_stop: '2h' }), use: { now: ['a run'] } })
  await t.after(hours(3))
  t.state.use = {}
  await t.after(hours(1))
  assert.equal(t.done, [])
  await t.after(hours(1))
  assert.equal(t.done, ['expire'])
})

leases('nothing happens while the node does not answer', async () => {
  const t = open({ deletesAtEnd: true })
  t.environment.endsAt = t.clock.now() + hours(4)
  t.state.runs = undefined
  await t.after(hours(9))
  assert.equal(t.done, [])
})

leases.run()
