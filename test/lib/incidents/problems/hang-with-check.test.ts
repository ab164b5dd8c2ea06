/** A frozen nginx, as a look into a real guest has shown it, beside a check that passes. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes, seconds } from '../../../../lib/base/clock.ts'
import { checkOf } from '../../../../lib/cluster/checks/define.ts'
import { parseLook } from '../../../../lib/cluster/inside/parse.ts'
import { examinedIn } from '../../../../lib/incidents/diagnosis/evidence/target.ts'
import { problemsIn } from '../../../support/incidents.ts'
import { recorded } from '../../../support/recordings.ts'
import { calmEvening } from '../../../support/snapshots.ts'

const isReported = (passesForMs) => {
  const snapshot = calmEvening()
  const owner = { kind: 'unit', name: 'nginx.service' }
  const look = parseLook(recorded('inside/debian-examined'), snapshot.now - seconds(5))
  examinedIn(look, owner).stalledSince = look.at - minutes(1)
  look.frozen = [owner]
  look.servers = [{ ...owner, ports: [80] }]
  const state = {
    check: checkOf({ name: 'web', http: 'http://192.0.2.3/', guest: '302' }, 'added'),
    owner,
    status: 'up',
    since: snapshot.now - passesForMs,
    hasPassed: true,
    last: { code: 'ok', at: snapshot.now },
  }
  const scene = { checks: [state], inside: (key) => (key === 'guest/302' ? look : undefined) }
  return problemsIn(snapshot, scene).some(({ detail }) => detail === owner.name)
}

test('a hang that its check does not see has its own incident', () => {
  assert.ok(isReported(minutes(60)))
})

test('a look from before the recovery of the check opens no second incident', () => {
  assert.not.ok(isReported(seconds(1)))
})

test.run()
