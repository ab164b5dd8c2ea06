/** The lines that an alert or a failed job quotes pass the mask of logs. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { quoteLine } from '../../../lib/base/failures/decisive-lines.ts'

const test = suite('quoted lines')

test('a quoted line loses the secret part of a path, and keeps the id of a task', () => {
  const task = 'UPID:pve:0001A2B3:00C4D5E6:67890ABC:vzdump:101:root@pam: failed'
  assert.is(quoteLine(task), task)
  assert.is(
    quoteLine('GET https://home.lan/api/webhook/Zk3p9QwL7xT2vB8nM4rYc6 failed'),
    'GET https://home.lan/api/webhook/*** failed',
  )
})

test.run()
