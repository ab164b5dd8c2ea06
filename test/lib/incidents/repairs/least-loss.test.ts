import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { canRollBackCause, chooseSnapshot } from '../../../../lib/incidents/repairs/least-loss.ts'

const problem = (isCause) => ({
  object: 'guest/303',
  outage: { since: 90, suspects: [{ machine: 'guest/303', at: 50, evidence: 'named', isCause }] },
})
const scene = (backupAt) => ({
  snapshot: { backups: [{ vmid: 303, points: [{ at: backupAt }] }] },
  guest: {
    snapshots: () => [
      { name: 'after', at: 60 },
      { name: 'before', at: 40 },
    ],
    isVital: () => false,
    workingBackup() {},
  },
})

test('only a newer backup from before the change displaces the snapshot', () => {
  assert.equal(
    [30, 45, 55].map((at) => chooseSnapshot(problem(true), scene(at))?.at),
    [40, undefined, 40],
  )
})

test('a failed start gives way to the snapshot only if the change is the cause', () => {
  assert.ok(canRollBackCause(problem(true), scene(30)))
  assert.not(canRollBackCause(problem(false), scene(30)))
})

test.run()
