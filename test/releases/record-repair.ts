/**
 * Records a running repair of 83a7847 for `open-work.test.ts`. That release has no scene that can be killed, so
 * its rows are read while it starts a guest that has crashed.
 *
 *     node --import tsx test/releases/record-repair.ts CHECKOUT
 */

import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { brotliCompressSync } from 'node:zlib'
import { minutes } from '../../lib/base/clock.ts'
import { listRows } from './dump.ts'

const root = resolve(process.argv[2]!)
const { openStage } = await import(join(root, 'cli/drills/stage.ts'))
const stage = await openStage({ root, seed: 7, safety: { level: 3 } })
stage.scenarios.on('guest-crashed', '303')
const isStarting = () => stage.db.first("select 1 from actions where tool = 'guest_start'")
if (!(await stage.pass(minutes(10), isStarting))) throw new Error('No repair has begun.')
const rows = ['incidents', 'incident_log', 'jobs', 'job_steps', 'actions'].flatMap((table) =>
  listRows(stage.db, table),
)
const packed = brotliCompressSync(JSON.stringify({ at: stage.clock.now(), rows }))
writeFileSync(join(import.meta.dirname, '83a7847/open-repair.json.br'), packed)
await stage.close()
process.exit()
