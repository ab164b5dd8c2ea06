/** A page shows its button until it is drawn again, also when a try of Jarvis falls due meanwhile. */
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('a retry that is due')

test('the main button works while a retry of Jarvis is due, and no other step does', async () => {
  const { stage, alice, unit, outages, step, until } = await openChecked(open, ['home'])
  Object.assign(unit(), { state: 'failed', isBroken: true })
  await until(() => step()?.inAlert?.includes('keeps trying') && step().button, minutes(15))
  const [{ incident }] = outages()
  const { path, runbook } = step().button
  const isDue = () => !stage.runbooks.reviewStep(incident).button
  await until(isDue, minutes(30))
  assert.is.not(stage.runbooks.jobOf(incident).state, 'running')
  const other = await alice.post(paths.incidentRepair(incident, 'restore-backup'))
  assert.is(other.status, 409)
  assert.is.not((await alice.post(path)).status, 409)
  assert.is(stage.runbooks.jobOf(incident).input.runbook, runbook)
})

test.run()
