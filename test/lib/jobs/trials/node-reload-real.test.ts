/** Puts a host name back under real systemd. Stand-ins note the name that they start with, as Proxmox does. */
import * as assert from 'uvu/assert'
import { RELOAD } from '../../../../lib/jobs/trials/node/reload.ts'
import { realNodeSuite } from '../../../support/real-node.ts'

const { test, sh, ssh } = realNodeSuite('the host name of a node')

/** Returns the names with which pve-cluster and pveproxy have started since. */
const rename = async (name: string): Promise<string> => {
  await sh(`: >/run/names; echo ${name} >/etc/hostname`)
  await ssh.exec('pve', ['sh', '-c', RELOAD, 'sh', '/etc/hostname'])
  return sh('systemctl start pve-cluster pveproxy; cat /run/names')
}

test('the services restart only for another name, and pve-cluster only on a single node', async () => {
  await sh(`hostname other
    for unit in pve-cluster pveproxy; do
      printf '%s\\n' '[Service]' Type=oneshot RemainAfterExit=yes \\
        "ExecStart=sh -c 'echo $unit \\$(hostname) >>/run/names'" >/etc/systemd/system/$unit.service
      systemctl start $unit
    done`)
  assert.is(await rename('pve'), 'pve-cluster pve\npveproxy pve')
  assert.is(await rename('pve'), '')
  await sh('mkdir /etc/corosync; touch /etc/corosync/corosync.conf')
  assert.is(await rename('third'), 'pveproxy third')
})

test.run()
