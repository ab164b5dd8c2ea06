/** Failures of Proxmox whose words resemble each other. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { errorOf } from '../../../../lib/cluster/proxmox/errors.ts'

const call = { method: 'GET', path: '/nodes/pve/vzdump/extractconfig', host: 'pve', role: 'audit' }
const failWith = (reason) => errorOf(call, { status: 500, reason, text: '{}', json: {} })

test('a storage that does not answer is not taken for one that does not exist', () => {
  // Proxmox VE 9.2.11 gave this answer on a busy node, although the folder was there.
  const { kind, next } = failWith(
    "unable to activate storage 'nas' - directory '/mnt/nas' does not exist or is unreachable",
  )
  assert.is(kind, 'failed')
  assert.match(next, 'mounted')
  assert.is(failWith("storage 'nas' does not exist").kind, 'not-found')
})

test.run()
