/** What the rest of Jarvis makes of a repair that takes work into its job. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { LOST_TEXT } from '../../../lib/base/db/sealed-texts.ts'
import { removeTexts } from '../../../lib/base/db/stored-texts.ts'
import { AppError } from '../../../lib/base/errors.ts'
import { createBus } from '../../../lib/base/event-bus.ts'
import { silentLog } from '../../../lib/base/log.ts'
import { createJobs } from '../../../lib/jobs/jobs.ts'
import { createAuditLog } from '../../../lib/safety/audit/audit-log.ts'
import { createKillSwitch } from '../../../lib/safety/kill-switch.ts'
import { watchFailedJobs } from '../../../lib/startup/wiring/failed-jobs.ts'
import { fakeClock } from '../../support/clock.ts'
import { openTestDb } from '../../support/database.ts'

const test = suite('a repair with its work')

const alice = { kind: 'person', name: 'alice', scope: 'admin', from: '' }
const GUEST = 'guest/303'
const UNDONE = { text: 'Jarvis has undone its change.', isAsBefore: true }
const IN_PLACE = { text: 'The change may be partly in place.' }

/** It fails if its input names what it leaves. */
const workKind = (kind: string, target = GUEST) => ({
  kind,
  target: () => target,
  title: () => kind,
  holds: () => ({ changes: [GUEST], needs: [] }),
  windUp: async ({ input }) => input.left,
  steps: () => [
    {
      name: 'Change',
      async run({ input }) {
        if (input.left) throw new AppError('failed', 'It has not helped.')
      },
    },
  ],
})
const kinds = {
  trial: workKind('trial'),
  restore: workKind('restore'),
  update: workKind('update', 'updates/home'),
}

test.before.each(async (t) => {
  const [clock, db, log] = [fakeClock(), await openTestDb(), silentLog]
  const bus = createBus((_, error) => assert.unreachable(`${error}`))
  const stop = createKillSwitch({ db, clock, log, bus })
  const jobs = createJobs({ db, clock, log, bus, stop, auditLog: createAuditLog({ db, clock }) })
  const run = async ({ job, input }) => {
    await t.whileWaiting?.()
    t.work = jobs.start(kinds[input.work], input, alice, job)
  }
  const repair = {
    kind: 'runbook',
    target: () => `${GUEST}:down`,
    title: () => 'Repair',
    takesWork: () => true,
    reportsItself: ({ input }) => input.hasIncident === true,
    steps: () => [{ name: 'Call', run }],
  }
  for (const kind of [repair, ...Object.values(kinds)]) jobs.register(kind)
  const runRepair = (input) => jobs.ended(jobs.start(repair, input, alice).id)
  const listOpen = () => jobs.needingAttention().map(({ left }) => left)
  Object.assign(t, { clock, db, bus, jobs, runRepair, listOpen, whileWaiting: undefined })
})
test.after.each(({ jobs, db }) => {
  jobs.close()
  db.close()
})

test('a backup without secrets lacks the text of an edit in the input of the repair too', async (t) => {
  const { id } = await t.runRepair({ work: 'trial', passage: 'quincejelly' })
  removeTexts(t.db)
  const { input, outer } = t.jobs.find(id)
  assert.equal([input.passage, outer.input.passage], [LOST_TEXT, LOST_TEXT])
})

test('work gets a job of its own after an update of its guest, which has a higher number', async (t) => {
  t.whileWaiting = async () => {
    t.update = await t.jobs.ended(t.jobs.start(kinds.update, {}, alice).id)
  }
  await t.runRepair({ work: 'trial' })
  await t.jobs.ended(t.work.id)
  assert.ok(t.work.id > t.update.id)
})

test('a repair that succeeds with other work settles an earlier one that has left nothing', async (t) => {
  for (const left of [UNDONE, IN_PLACE]) await t.runRepair({ work: 'trial', left })
  await t.runRepair({ work: 'restore' })
  assert.equal(t.listOpen(), [IN_PLACE])
})

test('a repair whose change was undone needs no attention once its problem is over', async (t) => {
  for (const left of [UNDONE, IN_PLACE]) await t.runRepair({ work: 'trial', left })
  const find = () => ({ object: GUEST, endedAt: 1 })
  const incidents = { find, watchJobs() {}, credit() {}, check() {} }
  const sites = { find: () => ({ cluster: { guest: () => ({ condition: 'running' }) } }) }
  const clock = { now: () => t.clock.now() + minutes(1) }
  const probations = { all: () => [] }
  watchFailedJobs({ bus: t.bus, jobs: t.jobs, clock, incidents, sites, probations }, () => {})
  t.bus.emit('cluster.polled', {})
  assert.equal(t.listOpen(), [IN_PLACE])
})

test('the incident of a repair does not stand in for a change that its work has left halfway', async (t) => {
  for (const left of [UNDONE, IN_PLACE])
    await t.runRepair({ work: 'trial', left, hasIncident: true })
  assert.equal(t.listOpen(), [IN_PLACE])
})

test.run()
