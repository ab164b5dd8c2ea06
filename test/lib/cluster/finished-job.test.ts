/** Runs the test for a finished job in a shell, with the last lines that systemd logs for its start. */
import { spawnSync } from 'node:child_process'
import * as assert from 'uvu/assert'
import { HAS_FINISHED } from '../../../lib/cluster/inside/service-script.ts'
import { test } from '../../support/uvu.ts'

const hasFinished = (LINE) =>
  spawnSync(
    'sh',
    ['-c', `journalctl() { echo "$LINE"; }\n${HAS_FINISHED}\nhas_finished b.service`],
    {
      env: {
        PATH: process.env.PATH,
        LINE,
        shown: 'Type=oneshot\nRemainAfterExit=no\nActiveState=inactive',
      },
    },
  ).status === 0

test('a job that was skipped or has failed has not finished', () => {
  assert.ok(hasFinished('Finished b.service - Backup.'))
  for (const line of [
    'b.service - Backup was skipped because of an unmet condition check (ConditionPathIsMountPoint=/mnt).',
    'Condition check resulted in b.service - Backup being skipped.',
    'Dependency failed for b.service - Backup.',
  ])
    assert.not(hasFinished(line), line)
})

test.run()
