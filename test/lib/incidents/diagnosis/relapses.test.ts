/** A change stays a suspect until its service has outlasted its relapses. */
import * as assert from 'uvu/assert'
import { writeFile } from '../../../../lab/world/files.ts'
import { restartUnit } from '../../../../lab/world/insides.ts'
import { hours, minutes } from '../../../../lib/base/clock.ts'
import { CONFIG } from '../../../support/away-stage.ts'
import { openChecked } from '../../../support/checked-stage.ts'
import { approveIn } from '../../../support/people-on-stage.ts'
import { stageSuite } from '../../../support/stage.ts'

const { test, open } = stageSuite('relapses after a change', { hasFiles: true })

const NAMED = `It has kept failing since ${CONFIG} was edited at 12:`

const openEdited = async () => {
  const scene = await openChecked(open, ['home'], { level: 3 })
  const { stage, unit, until, alerts } = scene
  const guest = stage.world.guest(303)
  await stage.pass(minutes(1))
  writeFile(guest, CONFIG, guest.data.files[CONFIG].text.replace('30', '45'), stage.clock.now())
  restartUnit(unit(), stage.clock.now())
  /** The service has proved its start by then. Returns the next alert. */
  const hangLater = async () => {
    await stage.pass(minutes(7))
    const told = alerts().length
    unit().conduct = { answers: 'silent', isFrozen: true }
    await until(() => alerts().length > told)
    return alerts().at(-1).text
  }
  return { ...scene, hangLater }
}

test('the first relapse names the last change, and its revert comes before the reboot', async () => {
  const { stage, hangLater, step, outages } = await openEdited()
  stage.safety.settings.set({ fixesWhenAway: true }, 'alice')
  assert.not.match(await hangLater(), CONFIG)
  assert.match(await hangLater(), NAMED)
  const last = await hangLater()
  assert.match(last, NAMED)
  assert.is(step().button.text, 'Revert the edit of configuration.yaml')
  assert.is(outages()[0].outage.suspects[0].isCause, false)
  assert.not.match(last, 'Unless you answer')
})

test('the revert is made although one more start would work for a while', async () => {
  const { stage, alice, unit, step, until, hangLater } = await openEdited()
  for (const _ of [1, 2, 3]) await hangLater()
  await alice.post(step().button.path)
  await until(() => stage.safety.approvals.waiting().length > 0)
  // Its watchdog has restarted it while the request waited.
  unit().conduct = undefined
  await approveIn(stage, alice, stage.safety.approvals.waiting()[0].id)
  await until(() => stage.jobs.open().length === 0)
  assert.not.match(stage.world.guest(303).data.files[CONFIG].text, '45')
})

test('a change that has worked for hours is no suspect of relapses', async () => {
  const { stage, hangLater } = await openEdited()
  await stage.pass(minutes(6))
  // The clock jumps, because only the age of the change matters here.
  await stage.skip(hours(2))
  await hangLater()
  assert.not.match(await hangLater(), CONFIG)
})

test.run()
