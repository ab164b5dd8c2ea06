/** One table of cases, played against every job that judges, through the whole server. */
import * as assert from 'uvu/assert'
import { CONDUCTS } from '../../../../lab/world/conduct.ts'
import { publishImage } from '../../../../lab/world/images.ts'
import { insideOf } from '../../../../lab/world/insides.ts'
import { publishPackage } from '../../../../lab/world/packages.ts'
import { hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { openChecked } from '../../../support/checked-stage.ts'
import { approveCall, runJob } from '../../../support/run-job.ts'
import { stageSuite } from '../../../support/stage.ts'

const { test, open } = stageSuite('one judge for every job', { hasFiles: true })
const vmid = 303
const path = '/etc/homeassistant/configuration.yaml'

const listChanges = ({ sites }) => sites.home.changes.of('guest/303')
const breakBy = async ({ stage, step, until }, fault) => {
  stage.scenarios.on(fault, '303')
  await until(
    () => step()?.button?.runbook === 'take-back-change' && stage.jobs.open().length === 0,
  )
  return { vmid, changes: [listChanges(stage)[0].id], service: 'homeassistant' }
}
const hasNoTypo = ({ data }) => !data.files[path].text.includes('timeuot')

/** `prepare` returns the call that starts the job. `isKept` tells whether a change that has an undo is still there. */
const JOBS = {
  'the start after a crash': {
    async prepare({ unit }) {
      unit().state = 'failed'
    },
  },
  'the restart of an application': {
    prepare: async () => ['application_restart', { vmid, application: 'home' }],
  },
  'the revert of a file': {
    prepare: async (t) => ['change_revert', await breakBy(t, 'config-typo')],
    isKept: hasNoTypo,
    // The error has named the typo, and these cases log another error, so the typo must not come back.
    unsure: ['it fails at once', 'it dies 5 seconds later'],
  },
  'the revert of a package': {
    prepare: async (t) => ['change_revert', await breakBy(t, 'updated-by-hand')],
    isKept: ({ data }) => data.installed.homeassistant === '1.0',
  },
  'the revert of a setting': {
    async prepare({ stage, until }) {
      await approveCall(stage, 'guest_configure', { vmid, cores: 3 })
      await until(() => listChanges(stage)[0]?.kind === 'configuration')
      return ['change_revert', { vmid, changes: [listChanges(stage)[0].id] }]
    },
    isKept: ({ cores }) => cores !== 3,
  },
  'the revert to old images': {
    async prepare({ stage }) {
      publishImage(stage.world, vmid, 'wiki:1', {})
      await runJob(stage, 'guest_update', { vmids: [vmid], images: true })
      return ['guest_update_revert', { vmid }]
    },
  },
  'an edit': {
    async prepare(t) {
      await breakBy(t, 'config-typo')
      return ['guest_file_edit', { vmid, path, passage: 'timeuot', replacement: 'timeout' }]
    },
    isKept: hasNoTypo,
  },
  'an update': {
    async prepare({ stage }) {
      publishPackage(stage.world.guest(vmid), { name: 'app', version: '2' })
      return ['guest_update', { vmids: [vmid] }]
    },
    isKept: ({ data }) => data.installed?.app === '2',
  },
  'a restore': {
    async prepare({ stage }) {
      await approveCall(stage, 'guest_backup', { vmid, storage: 'local' })
      await stage.pass(minutes(5))
      return ['guest_restore_over', { vmid }]
    },
  },
}

const migrateFor =
  (ms) =>
  ({ units: [unit] }, clock) => {
    unit.conduct = CONDUCTS.migrating
    clock.after(ms, () => Object.assign(unit, { conduct: undefined }))
  }
const fail = (unit) => Object.assign(unit, { state: 'failed', isBroken: true })
const behave =
  (conduct) =>
  ({ units }) =>
    Object.assign(units[0], { conduct })
const crashAgain = (inside, clock) => {
  inside.units[0].restarts = (inside.units[0].restarts ?? 0) + 1
  clock.after(seconds(8), () => crashAgain(inside, clock))
}

const failAndPause = ({ units }, clock, checks) => {
  units[0].conduct = { answers: 500 }
  clock.after(seconds(30), () => checks.setPaused('home', true))
}

/** Each case begins with the verdict. Where it wants `no success`, the answer depends on what the job has found. */
const CASES = [
  ['all is well', 'works', () => {}],
  ['it migrates for 4 minutes', 'works', migrateFor(minutes(4))],
  ['it migrates for 20 minutes', 'works', migrateFor(minutes(20))],
  ['it migrates for an hour', 'unsure', migrateFor(hours(1))],
  ['it fails at once', 'broken', ({ units }) => fail(units[0])],
  [
    'it dies 5 seconds later',
    'broken',
    ({ units }, clock) => clock.after(seconds(5), () => fail(units[0])),
  ],
  ['it crashes between its checks', 'broken', crashAgain],
  ['a neighbour without a check fails', 'no success', ({ units }) => fail(units[1])],
  ['it answers 500', 'no success', behave({ answers: 500 })],
  ['its failing check is paused', 'unsure', failAndPause],
  ['it is frozen', 'no success', behave(CONDUCTS.frozen)],
  ['the guest cannot be seen', 'unsure', (inside) => Object.assign(inside, { isSluggish: true })],
]

const isJudging = ({ name, state }) => state === 'running' && /^Check (?:th|its|after)/.test(name)

for (const [title, { prepare, isKept, unsure = [] }] of Object.entries(JOBS))
  for (const [name, usual, play] of CASES)
    test(`${title}: ${name}`, async () => {
      const verdict = unsure.includes(name) ? 'unsure' : usual
      const t = await openChecked(open, ['home'])
      const { jobs, world, clock } = t.stage
      const call = await prepare(t)
      let id: number | undefined
      let hasEnded = false
      jobs.onChange((changed) => {
        const { steps, state, input } = jobs.find(changed)
        hasEnded ||= changed === id && state !== 'running'
        if (id || !steps.some(isJudging) || Boolean(input.wanted) === Boolean(call)) return
        if (call && input.runbook) return
        id = changed
        play(insideOf(world.guest(vmid)), clock, t.stage.checks)
      })
      const result = call && (await approveCall(t.stage, ...call))
      assert.is.not(result?.state, 'refused', result?.text)
      await t.until(() => hasEnded, hours(8))
      const { state, code, text } = jobs.find(id)
      assert.is(state, verdict === 'works' ? 'done' : 'failed', text)
      if (verdict === 'no success') return
      if (isKept) assert.is(isKept(world.guest(vmid)), verdict !== 'broken', text)
      assert.is.not(code, verdict === 'broken' ? 'unsure' : 'bad-backup', text)
    })

test.run()
