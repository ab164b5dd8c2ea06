/** A folder in /tmp that a service has lost, through the whole server. */

import * as assert from 'uvu/assert'
import { setTempFolder } from '../../../lab/world/files.ts'
import { restartUnit } from '../../../lab/world/insides.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { whyNoUndo } from '../../../lib/jobs/trials/kept.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('a lost folder', { hasFiles: true })

test('it is made again unasked, and lasts after an approval', async () => {
  const { stage, unit, until, alice } = await openChecked(open, [])
  const { world, incidents, safety } = stage
  const findOffer = () => incidents.problems().find(({ kind }) => kind === 'guest.folder-not-kept')
  const guest = world.guest(303)
  setTempFolder(guest, 'there')
  await stage.pass(minutes(9))
  setTempFolder(guest, 'lost')
  restartUnit(unit(), world.now())
  await until(() => findOffer()?.step?.button && stage.jobs.open().length === 0, minutes(20))
  assert.is(unit().state, 'active')
  const [job] = stage.jobs.list({ kind: 'change-revert' })
  assert.match(whyNoUndo(stage.jobs, job, stage.clock.now()) ?? '', 'has only created folders')

  await alice.post(findOffer().step.button.path)
  await until(() => safety.approvals.waiting().length > 0)
  await approveIn(stage, alice, safety.approvals.waiting()[0].id)
  await until(() => !findOffer(), minutes(15))
  assert.is(
    guest.data.files['/etc/tmpfiles.d/tmp-uploads.conf'].text,
    'd "/tmp/uploads" 0755 0 0 -\n',
  )
})

test.run()
