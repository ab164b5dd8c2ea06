/** A project is backed up only by a backup that is newer than its last change. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { targetsOf } from '../../../../lib/workspaces/projects/scan/targets.ts'

const test = suite('backups of projects')

test('a backup from before the last change is outdated', () => {
  const guests = [{ kind: 'lxc', vmid: 303, name: 'dev', node: 'pve', condition: 'running' }]
  const snapshot = { nodes: [], guests, backups: [{ vmid: 303, last: { at: 2000 } }] }
  const settings = { hosts: {}, roots: ['/srv'], backedUp: [] }
  const [{ backupOf }] = targetsOf({ snapshot, sshHosts: [], environments: [] }, settings)
  const judge = (changedAt: number) => backupOf({ path: '/srv/a', isOnRootDisk: true, changedAt })
  assert.equal([judge(1000), judge(3000)], ['yes', 'outdated'])
})

test.run()
