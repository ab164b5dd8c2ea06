/** What keeps the tools for applications, logs and pools from harming a node. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { END } from '../../../lib/cluster/probes/command.ts'
import { listGrowingLogs } from '../../../lib/jobs/space/growing-logs.ts'
import { poolResume } from '../../../lib/tools/cures/pool-resume.ts'
import { reachMachine } from '../../../lib/tools/inside/reach.ts'
import { guestUnitRestart } from '../../../lib/tools/inside/unit-restart.ts'
import { requireQuorum } from '../../../lib/tools/preconditions.ts'
import { calmEvening } from '../../support/snapshots.ts'

const test = suite('the guards of a node')

const createContext = (stdout = '') => {
  const snapshot = calmEvening()
  const ssh = { exec: async () => ({ code: 0, stdout, stderr: '' }), host: (name) => ({ name }) }
  return { ssh, site: 'home', snapshot: () => snapshot, clock: { now: () => snapshot.now } }
}

test('only a suspended pool is resumed', async () => {
  const findObstacle = async (state: string) =>
    (await poolResume.prepare(createContext(state), { node: 'pve', pool: 'tank' })).whyNot
  assert.is(await findObstacle('SUSPENDED\n'), undefined)
  assert.is(await findObstacle('FAULTED\n'), 'The pool tank on pve is faulted.')
  assert.is(await findObstacle(''), 'The pool tank on pve is not imported.')
})

test('the log of a unit that guests or the cluster need is not offered', async () => {
  const units = ['corosync', 'pve-ha-lrm', 'rsyslog', 'smbd']
  const lines = units.map((unit, i) => `8 ${i} ${unit}.service /proc/9/fd/3 /var/log/a\n`)
  const logs = await listGrowingLogs(createContext(`${lines.join('')}${END}`), { node: 'pve' })
  assert.equal(
    logs.map(({ unit }) => unit),
    ['rsyslog.service', 'smbd.service'],
  )
})

test('a unit of Proxmox is no application under an alias either', async () => {
  const context = createContext('Id=corosync.service\nLoadState=loaded\nActiveState=active\n')
  const refusal = await guestUnitRestart
    .prepare(context, { node: 'pve', unit: 'ring' })
    .catch((error) => error.message)
  assert.match(refusal, 'corosync.service is a part of pve itself')
})

test('the applications on the node of Jarvis have the protection of that node', async () => {
  const findKind = async (hasJarvis: boolean) => {
    const clusterJobs = { siteOf: () => ({ runsIn: () => hasJarvis }) }
    const { targets } = await reachMachine({ ...createContext(), clusterJobs }, { node: 'pve' })
    return targets[0].kind
  }
  assert.equal([await findKind(true), await findKind(false)], ['node', 'service'])
})

test('without the API, only a node that has proved to be alone needs no quorum', async () => {
  const proxmox = { cluster: { status: () => Promise.reject(new Error('No API.')) } }
  const mayAct = (...nodes) =>
    requireQuorum({ proxmox, cluster: { snapshot: () => ({ nodes }) } }).then(
      () => true,
      () => false,
    )
  const alone = { answersSsh: true, isProvedAlone: true }
  assert.ok(await mayAct(alone))
  assert.not.ok(await mayAct({ answersSsh: true }))
  assert.not.ok(await mayAct(alone, {}))
})

test.run()
