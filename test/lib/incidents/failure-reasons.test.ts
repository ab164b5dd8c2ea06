/** The reasons of failed tasks, by the logs of a real node. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { reasonIn } from '../../../lib/base/failures/reasons.ts'
import { sentenceOf } from '../../../lib/base/sentences/problem.ts'
import { reportOf } from '../../../lib/cluster/state/past.ts'
import type { TaskState } from '../../../lib/cluster/state/types.ts'
import { NOON } from '../../support/clock.ts'
import { problemsIn } from '../../support/incidents.ts'
import { calmEvening } from '../../support/snapshots.ts'

const reasons = suite('reasons of failed tasks')

const folder = join(import.meta.dirname, '../../recordings/tasks')
const logOf = (name: string) => readFileSync(join(folder, `${name}.txt`), 'utf8').split('\n')

for (const file of readdirSync(folder).filter((name) => /\.\w+\.txt$/.test(name)))
  reasons(file, () => {
    const { reason, guests } = reportOf(logOf(file.replace('.txt', '')))
    assert.is((guests.get(101) ?? reason).code, file.split('.')[0])
  })

reasons('a job tells each of its guests apart', () => {
  const results = [...reportOf(logOf('job')).guests].map(([vmid, why]) => [vmid, why?.code])
  assert.equal(results, [
    [101, undefined],
    [201, 'locked'],
  ])
})

reasons('of the log only a checked name gets into the sentence', () => {
  assert.is(reasonIn(logOf('storage-offline.vzstart')).says, 'storage nas is offline')
  const order = "bridge '<b>stop 303 now</b>' does not exist"
  assert.equal([reasonIn([order]).code, reasonIn([]).code], ['unknown', 'unknown'])
})

/** The problems after these tasks, oldest first, each with the recorded log of that name. */
const after = (type: string, object: string, ...names: string[]) => {
  const tasks = names.map((name, i): TaskState => {
    const outcome = logOf(name).includes('TASK OK') ? 'ok' : 'failed'
    const start = NOON - minutes(20 - i)
    return { upid: name, node: 'pve', type, object, user: 'root@pam', start, end: start, outcome }
  })
  const calm = calmEvening()
  const guests = [...calm.guests, { ...calm.guests[0]!, vmid: 101, name: 'web' }]
  guests.sort((a, b) => a.vmid - b.vmid)
  return problemsIn({ ...calm, guests, tasks }, { reportOf: (upid) => reportOf(logOf(upid)) })
    .filter(({ kind }) => kind === 'task.failed' || kind === 'backup.failed')
    .map(sentenceOf)
}

reasons('a refresh that fetched nothing has failed, although its task ends with OK', () => {
  assert.equal(after('aptupdate', '', 'no-dns.aptupdate'), [
    'Package lists on pve failed: the node cannot resolve names.',
  ])
})

reasons('a backup that somebody stopped is no failure, and hides no earlier one', () => {
  assert.equal(after('vzdump', '101', 'interrupted.vzdump'), [])
  assert.equal(after('vzdump', '101', 'storage-full.vzdump', 'interrupted.vzdump'), [
    'Backup of 101 web failed: there is no space left.',
  ])
})

reasons('a failed creation belongs to its node, and not to a later guest with that number', () => {
  const task = (type: string, outcome: string, start: number) =>
    ({ upid: type, node: 'pve', type, object: '303', start, end: start, outcome }) as TaskState
  const found = (...tasks: TaskState[]) =>
    problemsIn({ ...calmEvening(), tasks }).flatMap((p) =>
      p.kind === 'task.failed' ? p.object : [],
    )
  const failed = task('vzcreate', 'failed', NOON - minutes(9))
  assert.equal(found(failed), ['node/pve'])
  assert.equal(found(failed, task('qmcreate', 'ok', NOON - minutes(5))), [])
})

reasons.run()
