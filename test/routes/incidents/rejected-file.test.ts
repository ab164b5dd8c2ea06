/** A service that runs but has rejected a changed file, through the whole server. */

import * as assert from 'uvu/assert'
import { locateConfig, writeFile } from '../../../lab/world/files.ts'
import { restartUnit } from '../../../lab/world/insides.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { person } from '../../support/actions.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('a rejected file', { hasFiles: true })

test('a shutdown of its guest does not resolve it, and the revert after the next start does', async () => {
  const { stage, unit, until, alice } = await openChecked(open, [])
  const { world, incidents, tools, safety } = stage
  const findProblem = () => incidents.problems().find(({ kind }) => kind === 'guest.file-rejected')
  const guest = world.guest(303)
  await stage.pass(minutes(9))
  const path = locateConfig(guest)
  const good = guest.data.files[path].text
  writeFile(guest, path, good.replace('timeout: 30', 'timeout: soon'), world.now())
  restartUnit(unit(), world.now())
  await until(findProblem, minutes(15))
  const { incident } = findProblem()

  for (const [tool, condition] of [
    ['guest_shutdown', 'stopped'],
    ['guest_start', 'running'],
  ]) {
    void tools.call({ tool, args: { vmid: 303 }, caller: person })
    await stage.pass(minutes(1))
    for (const { id } of safety.approvals.waiting()) await approveIn(stage, alice, id)
    assert.not.ok(await stage.pass(minutes(10), () => !findProblem()), `${tool} has resolved it`)
    assert.is(stage.sites.home.cluster.guest(303).condition, condition)
  }

  await alice.post(findProblem().step.button.path)
  await until(() => safety.approvals.waiting().length > 0)
  await approveIn(stage, alice, safety.approvals.waiting()[0].id)
  await until(() => incidents.find(incident).endedAt, minutes(15))
  assert.is(guest.data.files[path].text, good)
  assert.is(incidents.find(incident).end.cause.is, 'action')
})

test.run()
