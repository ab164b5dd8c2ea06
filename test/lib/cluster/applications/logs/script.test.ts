import { execFileSync } from 'node:child_process'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseReading } from '../../../../../lib/cluster/applications/logs/parse.ts'
import { buildReading } from '../../../../../lib/cluster/applications/logs/script.ts'
import { createTail } from '../../../../../lib/cluster/applications/logs/tail.ts'

/** This Docker knows no container, and this journal logs what it was asked for. */
const PROGRAMS = `timeout() { shift 3; "$@"; }
docker() { return 1; }
journalctl() {
  for match; do :; done
  printf '{"MESSAGE":"%s","PRIORITY":"3","__REALTIME_TIMESTAMP":"1700000000000000"}\\n' "$match"
}`

test('the log of a deleted add-on comes from the journal, and no shell reads its name', () => {
  const parts = [{ kind: 'container', name: 'addon_$(echo x) *' }] as const
  const { script, args = [] } = buildReading(parts, undefined)
  const output = execFileSync('sh', ['-c', `${PROGRAMS}\n${script}`, 'sh', ...args])
  const tail = createTail((line) => line)
  tail.add(parts, parseReading(String(output))!)
  const { entries, notes } = tail.select({})
  assert.equal(
    entries.map(({ level, text }) => [level, text]),
    [['info', 'CONTAINER_NAME=addon_$(echo x) *']],
  )
  assert.equal(notes, [])
})

test.run()
